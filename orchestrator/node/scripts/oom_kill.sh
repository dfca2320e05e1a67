#!/bin/sh
# oom_kill UNIT: prints the kernel's last line about a process of it that it killed for memory.
# Before Linux 5.0: "Task in GROUP killed as a result of limit of GROUP".
dmesg 2>/dev/null | grep -E -- "task_memcg=[^ ,]*/$1,|Task in [^ ]*/$1 killed " | tail -n 1
