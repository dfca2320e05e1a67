# The scripts that run on nodes, as the program embeds them: without comments and indentation.
# shellcheck disable=SC2154 # lib/test sets the variables

# extract_scripts: for setup_file.  $SHARED/NAME is each of them.
extract_scripts() {
	need_built gen/texts.c
	python3 - "$BUILD/gen/texts.c" "$SHARED" <<-'P'
		import re, sys
		text = open(sys.argv[1]).read()
		for name, data in re.findall(r'script_(\w+)\[\] = {(.*?)0};', text, re.S):
		    open(f'{sys.argv[2]}/{name}', 'wb').write(bytes.fromhex(re.sub('0x|,', '', data)))
	P
}
