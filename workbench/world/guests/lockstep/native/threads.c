/* Starts and ends threads under the scheduler. */
#include "lockstep.h"

#include <limits.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

Thread mainThread;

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
  self = &own->thread;
  takeBaton();
  pthread_setspecific(exitKey, (void *)1);
  handleSignals();
  return own->run(own->argument);
}

int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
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
  return 0;
}

Thread *findThread(pthread_t id) {
  Thread *thread = threads;
  while (thread && !pthread_equal(thread->id, id)) thread = thread->next;
  return thread;
}

int pthread_join(pthread_t id, void **result) {
  for (Thread *thread; (thread = findThread(id)) && thread != self;) park(thread, NEVER);
  return REAL(pthread_join)(id, result);
}

int sched_yield(void) {
  preempt();
  park(NULL, now);
  return 0;
}

/* Reports two processors on every machine, since runtimes such as Tokio start a thread for each. */
int sched_getaffinity(pid_t process UNUSED, size_t size, cpu_set_t *processors) {
  memset(processors, 0, size);
  CPU_SET_S(0, size, processors);
  CPU_SET_S(1, size, processors);
  return 0;
}
