/*
 * Signals that the process sends to itself, as Ruby does to interrupt a thread. The kernel would run the handler at
 * once, beside the thread that holds the baton, so the signal waits until its thread is chosen.
 */
#include "lockstep.h"

#include <signal.h>

int pthread_kill(pthread_t id, int signal) {
  Thread *thread = findThread(id);
  if (!thread || thread == self || signal < 1 || signal > 64) return REAL(pthread_kill)(id, signal);
  thread->signals |= (uint64_t)1 << (signal - 1);
  if (thread->until > now) wakeThread(thread, INTERRUPTED);
  return 0;
}

void handleSignals(void) {
  while (self->signals) {
    int signal = __builtin_ctzll(self->signals) + 1;
    self->signals &= self->signals - 1;
    raise(signal);
  }
}

/* Programs build ids from this number. It is above those of real processes, so no signal reaches one by mistake. */
pid_t getpid(void) { return simulatedPid; }

int kill(pid_t process, int signal) {
  if (process != simulatedPid) return REAL(kill)(process, signal);
  int error = pthread_kill(mainThread.id, signal);
  return error ? failWith(error) : 0;
}
