/*
 * stream: a snapshot flows through a chain of stages, from etcd to its store and back. Writes block
 * until the next stage has taken the bytes, so the slowest stage sets the pace and buffers stay
 * small. To run two stages in parallel, put a thread_stage between them.
 */
#pragma once

#include "base/sink.h"
