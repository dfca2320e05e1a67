# a comment
text: plain
quoted: ["a\tb", 'true', 1.5, null]
base: &base {yes: true, count: 3}
list:
- *base
- name: x
  lines: |
    one
    two
