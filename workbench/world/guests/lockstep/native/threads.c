/* Starts, signals and ends threads under the scheduler. */
#include "lockstep.h"

#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <threads.h>

/* A thread leaves the scheduler in the destructor of this key, whose value counts the rounds of destructors. */
static pthread_key_t exitKey;

static void onExit(void *round) {
  /* The program's own destructors may take locks, so the thread stays until the last round. */
  if ((intptr_t)round < PTHREAD_DESTRUCTOR_ITERATIONS) {
    pthread_setspecific(exitKey, (void *)((intptr_t)round + 1));
    return;
  }
  Thread *thread = self;
  leaveScheduler();
  /* The next thread waits until this thread is gone, so this call races with no other. */
  if (thread != &mainThread) free(thread);
}

void adoptMainThread(void) {
  threads = self = &mainThread;
  mainThread.id = pthread_self();
  pthread_key_create(&exitKey, onExit);
  pthread_setspecific(exitKey, (void *)1);
}

/* `thread` comes first, so freeing it frees the whole. */
typedef struct {
  Thread thread;
  void *(*run)(void *);
  void *argument;
} Start;

static void *enter(void *start) {
  Start *own = start;
  enterScheduler(&own->thread);
  pthread_setspecific(exitKey, (void *)1);
  return own->run(own->argument);
}

int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
  findAllReal();
  Start *start = malloc(sizeof *start);
  if (!start) return EAGAIN;
  *start = (Start){.thread = {.next = threads}, .run = run, .argument = argument};
  planStall(&start->thread);
  int error = REAL(pthread_create)(id, attributes, enter, start);
  if (error) {
    free(start);
    return error;
  }
  start->thread.id = *id;
  threads = &start->thread;
  hasThreads = true;
  preempt();
  return 0;
}

/* The thread with this id, or NULL if it has ended. */
static Thread *findThread(pthread_t id) {
  Thread *thread = threads;
  while (thread && !pthread_equal(thread->id, id)) thread = thread->next;
  return thread;
}

int pthread_join(pthread_t id, void **result) {
  for (Thread *thread; (thread = findThread(id)) && thread != self;) parkCancellably(thread, NEVER);
  return REAL(pthread_join)(id, result);
}

int sched_yield(void) {
  preempt();
  park(NULL, now);
  return 0;
}

void thrd_yield(void) { sched_yield(); }

/*
 * Ruby interrupts its threads with signals. The kernel would run the handler at once, beside the thread that holds the
 * baton, so the signal waits until its thread is chosen.
 */
int pthread_kill(pthread_t id, int signal) {
  Thread *thread = findThread(id);
  if (!thread || thread == self || signal < 1 || signal > 64) return REAL(pthread_kill)(id, signal);
  thread->signals |= (uint64_t)1 << (signal - 1);
  if (thread->until > now) wakeThread(thread, INTERRUPTED);
  preempt();
  return 0;
}

/* ---- Cancelling. Unlike Linux, a thread is cancelled only where it waits or calls `pthread_testcancel`. ---- */

/* The real call would end the thread inside the scheduler, which reads and writes too. */
int pthread_cancel(pthread_t id) {
  Thread *thread = findThread(id);
  if (!thread) return 0;
  thread->isCancelled = true;
  if (thread->isCancellable) wakeThread(thread, WOKEN);
  preempt();
  return 0;
}

static bool allowsCancelling(void) {
  int state;
  pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
  pthread_setcancelstate(state, NULL);
  return state == PTHREAD_CANCEL_ENABLE;
}

void pthread_testcancel(void) {
  if (!self || !self->isCancelled || !allowsCancelling()) return;
  pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, NULL);
  self->fdCount = 0;
  pthread_exit(PTHREAD_CANCELED);
}

Wakeup parkCancellably(const void *awaited, Nanos until) {
  if (!self) return WOKEN;
  pthread_testcancel();
  self->isCancellable = true;
  Wakeup wakeup = park(awaited, until);
  self->isCancellable = false;
  /* The thread may have taken a wake that another waiter now needs. */
  if (awaited && self->isCancelled && allowsCancelling()) wake(awaited, 1);
  pthread_testcancel();
  return wakeup;
}
