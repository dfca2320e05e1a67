// report.bats appends this to a report, which it shows in a frame.  It tells the page around the
// frame what overflows, what is clipped, and which labels of the chart overlap.
const wide = [], clipped = [], overlaps = [];
for (const e of document.body.querySelectorAll("*")) {
	const box = e.getBoundingClientRect(), name = `${e.tagName}.${e.getAttribute("class")}`;
	if (box.right > innerWidth + 0.5 || box.left < -0.5)
		wide.push(name);
	if (!e.closest("svg") && getComputedStyle(e).display != "inline" &&
	    e.scrollWidth > e.clientWidth + 1)
		clipped.push(name);
}
const labels = [...document.querySelectorAll("svg text")]
	.filter(e => getComputedStyle(e).display != "none");
for (const [i, one] of labels.entries())
	for (const other of labels.slice(i + 1)) {
		const a = one.getBoundingClientRect(), b = other.getBoundingClientRect();
		if (a.left < b.right - 1 && b.left < a.right - 1 &&
		    a.top < b.bottom - 4 && b.top < a.bottom - 4)
			overlaps.push([one.textContent, other.textContent]);
	}
parent.postMessage({
	page: location.pathname.split("/").pop(), title: document.title, width: innerWidth,
	scrollWidth: document.documentElement.scrollWidth, wide, clipped, overlaps,
	background: getComputedStyle(document.body).backgroundColor,
	bars: document.querySelectorAll("svg .bar").length, images: document.images.length,
}, "*");
