// Lets other threads go first, without lowering a thread's priority.
//
// A thread with a low priority gets almost no processor time on a busy machine, also while it holds a lock, and an unprivileged process
// cannot raise the priority again. A background thread keeps its fair share. Only the order changes: it does not preempt others when it
// wakes (SCHED_BATCH), and from Linux 6.12 on they preempt it when they wake, because their time slices are shorter.
#pragma once

namespace inkmesh::store {

/// For the calling thread. It keeps a scheduling policy that the operator has chosen. Returns 0, or an errno if the system refuses, which
/// changes nothing.
int become_background_thread();

}  // namespace inkmesh::store
