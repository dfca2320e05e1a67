/*
 * A tree grows from its leaves.  When a page is full it is written, and its first key and number go
 * into the branch above.  The two metas at the start are written last.
 */
#include "db/bolt_write.h"

#include "base/file.h"

#include <stdlib.h>
#include <unistd.h>

enum {
	LAYERS = 32, /* ample, with about 100 children per branch */
	OUT_SIZE = 256 * 1024,
};

struct item {
	struct bolt_slice key, value;
	uint64_t child; /* a branch's child page, or a bucket's root page */
};

/* A page that is being filled. */
struct layer {
	struct item *items; /* NULL: never used */
	size_t count;
	uint64_t bytes; /* of the items */
};

struct tree {
	bool buckets; /* its entries are the top buckets */
	struct layer layers[LAYERS];
	struct bolt_slice last; /* the key added last */
};

struct bolt_write {
	int fd;
	uint64_t page_size;
	uint64_t pages; /* written, or in `out` */
	struct tree top, bucket;
	bool in_bucket;
	struct bolt_slice name; /* of the current bucket */
	size_t out_len;
	uint8_t out[OUT_SIZE];
};

struct bolt_write *bolt_write_new(int fd, uint64_t page_size)
{
	struct bolt_write *write = mem_zalloc(sizeof(*write));

	write->fd = fd;
	write->page_size = page_size;
	write->top.buckets = true;
	/* Reserve two zeroed pages for the metas. */
	write->pages = 2;
	write->out_len = 2 * page_size;
	return write;
}

void bolt_write_scoped(struct bolt_write **owner)
{
	struct bolt_write *write = *owner;

	for (size_t i = 0; i < LAYERS; i++) {
		free(write->top.layers[i].items);
		free(write->bucket.layers[i].items);
	}
	mem_wipe(write->out, sizeof(write->out));
	free(write);
}

static int flush_output(struct bolt_write *write, struct err *err)
{
	if (file_write(write->fd, write->out, write->out_len))
		return err_errno(err, ERR_FILE, "cannot write the database");
	write->out_len = 0;
	return 0;
}

static int write_bytes(struct bolt_write *write, const void *data, size_t len, struct err *err)
{
	if (len > OUT_SIZE - write->out_len && flush_output(write, err))
		return -1;
	if (len > OUT_SIZE)
		return file_write(write->fd, data, len)
			       ? err_errno(err, ERR_FILE, "cannot write the database")
			       : 0;
	if (len)
		memcpy(write->out + write->out_len, data, len);
	write->out_len += len;
	return 0;
}

/* Bytes after an item's key: none in a branch, a bucket's header, or the value. */
static size_t value_size(const struct tree *tree, size_t level, const struct item *item)
{
	if (level)
		return 0;
	return tree->buckets ? BOLT_BUCKET : item->value.len;
}

static int write_header(struct bolt_write *write, unsigned flags, size_t count, uint64_t pages,
			struct err *err)
{
	uint8_t header[BOLT_HEADER];

	bolt_set_u64(header, write->pages);
	bolt_set_u16(header + 8, (uint16_t)flags);
	bolt_set_u16(header + 10, (uint16_t)count);
	bolt_set_u32(header + 12, (uint32_t)(pages - 1));
	return write_bytes(write, header, sizeof(header), err);
}

/* `at`: offset of its key from the element. */
static int write_element(struct bolt_write *write, const struct tree *tree, size_t level,
			 const struct item *item, uint64_t at, struct err *err)
{
	uint8_t element[BOLT_ELEMENT];

	if (level) {
		bolt_set_u32(element, (uint32_t)at);
		bolt_set_u32(element + 4, (uint32_t)item->key.len);
		bolt_set_u64(element + 8, item->child);
	} else {
		bolt_set_u32(element, tree->buckets ? BOLT_IS_BUCKET : 0);
		bolt_set_u32(element + 4, (uint32_t)at);
		bolt_set_u32(element + 8, (uint32_t)item->key.len);
		bolt_set_u32(element + 12, (uint32_t)value_size(tree, level, item));
	}
	return write_bytes(write, element, sizeof(element), err);
}

static int write_value(struct bolt_write *write, const struct tree *tree, size_t level,
		       const struct item *item, struct err *err)
{
	uint8_t bucket[BOLT_BUCKET] = { 0 };

	if (level || !tree->buckets)
		return write_bytes(write, item->value.data, value_size(tree, level, item), err);
	bolt_set_u64(bucket, item->child);
	return write_bytes(write, bucket, sizeof(bucket), err);
}

/* Fills the last page with zeros. */
static int write_padding(struct bolt_write *write, uint64_t used, struct err *err)
{
	static const uint8_t zeros[BOLT_PAGE_MAX];
	uint64_t over = used % write->page_size;

	return over ? write_bytes(write, zeros, write->page_size - over, err) : 0;
}

/* Writes the layer's page, and empties it. */
static int write_page(struct bolt_write *write, struct tree *tree, size_t level, struct err *err)
{
	struct layer *layer = &tree->layers[level];
	uint64_t used = BOLT_HEADER + layer->count * BOLT_ELEMENT;
	uint64_t pages = (BOLT_HEADER + layer->bytes + write->page_size - 1) / write->page_size;

	if (write_header(write, level ? BOLT_FLAG_BRANCH : BOLT_FLAG_LEAF, layer->count, pages,
			 err))
		return -1;
	for (size_t i = 0; i < layer->count; i++) {
		const struct item *item = &layer->items[i];
		if (write_element(write, tree, level, item, used - BOLT_HEADER - i * BOLT_ELEMENT,
				  err))
			return -1;
		used += item->key.len + value_size(tree, level, item);
	}
	for (size_t i = 0; i < layer->count; i++) {
		const struct item *item = &layer->items[i];
		if (write_bytes(write, item->key.data, item->key.len, err) ||
		    write_value(write, tree, level, item, err))
			return -1;
	}
	write->pages += pages;
	layer->bytes = layer->count = 0;
	return write_padding(write, used, err);
}

static void layer_add(const struct bolt_write *write, struct layer *layer, const struct item *item,
		      uint64_t bytes)
{
	if (!layer->items)
		layer->items = mem_alloc(write->page_size / BOLT_ELEMENT * sizeof(*layer->items));
	layer->items[layer->count++] = *item;
	layer->bytes += bytes;
}

static uint64_t item_size(const struct tree *tree, size_t level, const struct item *item)
{
	return BOLT_ELEMENT + item->key.len + value_size(tree, level, item);
}

/* Adds an item to a layer. A full page is written first, and linked into the layer above. */
static int tree_add(struct bolt_write *write, struct tree *tree, size_t level, struct item item,
		    struct err *err)
{
	for (; level < LAYERS; level++) {
		struct layer *layer = &tree->layers[level];
		uint64_t bytes = item_size(tree, level, &item);
		/*
		 * bbolt requires two children per branch. A full branch hands its last child to the
		 * next branch, so it needs three.
		 */
		if (layer->count < (level ? 3 : 1) ||
		    BOLT_HEADER + layer->bytes + bytes <= write->page_size) {
			layer_add(write, layer, &item, bytes);
			return 0;
		}
		const struct item parent_item = { .key = layer->items[0].key,
						  .child = write->pages };
		const struct item last = layer->items[layer->count - 1];
		if (level) {
			layer->bytes -= item_size(tree, level, &last);
			layer->count--;
		}
		if (write_page(write, tree, level, err))
			return -1;
		if (level)
			layer_add(write, layer, &last, item_size(tree, level, &last));
		layer_add(write, layer, &item, bytes);
		item = parent_item;
	}
	return err_set(err, ERR_BUG, "the tree of pages has more than %d levels", LAYERS);
}

/* Writes the unfinished page of each layer; the last one is the root. */
static int tree_end(struct bolt_write *write, struct tree *tree, uint64_t *root, struct err *err)
{
	for (size_t level = 0;; level++) {
		const struct layer *layer = &tree->layers[level];
		bool more = level + 1 < LAYERS && tree->layers[level + 1].count;
		struct item parent_item = { .child = write->pages };
		if (more)
			parent_item.key = layer->items[0].key;
		*root = write->pages;
		if (write_page(write, tree, level, err))
			return -1;
		if (!more)
			return 0;
		if (tree_add(write, tree, level + 1, parent_item, err))
			return -1;
	}
}

static int add_leaf(struct bolt_write *write, struct tree *tree, struct item item, struct err *err)
{
	if (tree->last.data && bolt_compare(tree->last, item.key) >= 0)
		return err_set(err, ERR_BUG, "database keys were written out of order");
	tree->last = item.key;
	return tree_add(write, tree, 0, item, err);
}

static int end_bucket(struct bolt_write *write, struct err *err)
{
	struct item bucket = { .key = write->name };

	if (!write->in_bucket)
		return 0;
	write->in_bucket = false;
	write->bucket.last = (struct bolt_slice){ NULL, 0 };
	if (tree_end(write, &write->bucket, &bucket.child, err))
		return -1;
	return add_leaf(write, &write->top, bucket, err);
}

int bolt_write_bucket(struct bolt_write *write, struct bolt_slice name, struct err *err)
{
	if (end_bucket(write, err))
		return -1;
	write->in_bucket = true;
	write->name = name;
	return 0;
}

int bolt_write_entry(struct bolt_write *write, struct bolt_slice key, struct bolt_slice value,
		     struct err *err)
{
	if (!write->in_bucket)
		return err_set(err, ERR_BUG, "cannot write a key without a bucket");
	return add_leaf(write, &write->bucket, (struct item){ .key = key, .value = value }, err);
}

int bolt_write_end(struct bolt_write *write, uint64_t *size, struct err *err)
{
	struct bolt_meta meta = { .page_size = write->page_size };

	if (end_bucket(write, err) || tree_end(write, &write->top, &meta.root, err))
		return -1;
	meta.freelist = write->pages;
	if (write_header(write, BOLT_FLAG_FREELIST, 0, 1, err) ||
	    write_padding(write, BOLT_HEADER, err) || flush_output(write, err))
		return -1;
	meta.pages = write->pages + 1;
	*size = meta.pages * write->page_size;
	for (meta.txid = 0; meta.txid < 2; meta.txid++) {
		uint8_t page[BOLT_META_END];

		bolt_meta_write(&meta, meta.txid, page);
		if (lseek(write->fd, (off_t)(meta.txid * write->page_size), SEEK_SET) < 0 ||
		    file_write(write->fd, page, sizeof(page)))
			return err_errno(err, ERR_FILE, "cannot write the database");
	}
	return 0;
}
