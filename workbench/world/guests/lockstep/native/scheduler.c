/* Decides which thread runs, and passes the baton to it. */
#include "lockstep.h"

#include <limits.h>
#include <linux/futex.h>
#include <sched.h>
#include <sys/syscall.h>

Thread *threads;
__thread Thread *self;

/* ---- Choosing a thread ---- */

void wakeThread(Thread *thread, Wakeup why) {
  thread->awaited = NULL;
  thread->until = 0;
  thread->wakeup = why;
}

int wake(const void *awaited, int limit) {
  int count = 0;
  for (; count < limit; count++) {
    /* The oldest thread is the last in the list. Waking newer threads first could starve it. */
    Thread *oldest = NULL;
    for (Thread *thread = threads; thread; thread = thread->next) {
      if (thread->awaited == awaited) oldest = thread;
    }
    if (!oldest) break;
    wakeThread(oldest, WOKEN);
  }
  return count;
}

/* Asks the kernel whose descriptors are ready. Returns whether a thread was woken. */
static bool wakeReaders(void) {
  bool isAnyWoken = false;
  feedInput();
  for (Thread *thread = threads; thread; thread = thread->next) {
    if (thread->fdCount > 0 && REAL(poll)(thread->fds, thread->fdCount, 0) > 0) {
      wakeThread(thread, WOKEN);
      isAnyWoken = true;
    }
  }
  return isAnyWoken;
}

/* As on Linux, a timer may be this late. Threads whose deadlines are closer together continue in any order. */
#define TIMER_SLACK (50 * MICROSECOND)

/* A random thread that can continue. Ends turns until there is one. */
static Thread *choose(void) {
  for (;;) {
    Thread *chosen = NULL;
    Nanos deadline = NEVER;
    int candidates = 0;
    for (Thread *thread = threads; thread; thread = thread->next) {
      if (thread->until <= now) {
        if (drawBelow(++candidates) == 0) chosen = thread;
      } else if (thread->until < deadline) {
        deadline = thread->until;
      }
    }
    if (chosen) return chosen;
    if (!wakeReaders()) {
      endTurn(deadline == NEVER ? NEVER : deadline + TIMER_SLACK);
      wakeReaders();
    }
  }
}

/* ---- The baton ---- */

/* The kernel's id of a thread that has passed the baton on for the last time, and may still be running. */
static pid_t leaving;

static void giveBaton(Thread *thread) {
  __atomic_store_n(&thread->hasBaton, 1, __ATOMIC_RELEASE);
  if (thread != self) REAL(syscall)(SYS_futex, &thread->hasBaton, FUTEX_WAKE_PRIVATE, 1);
}

void takeBaton(void) {
  while (!__atomic_exchange_n(&self->hasBaton, 0, __ATOMIC_ACQUIRE)) {
    REAL(syscall)(SYS_futex, &self->hasBaton, FUTEX_WAIT_PRIVATE, 0, NULL);
  }
  /* An ending thread still frees memory. Later addresses depend on that, so it has to finish first. */
  while (leaving && REAL(syscall)(SYS_tgkill, REAL(getpid)(), leaving, 0) == 0) REAL(sched_yield)();
  leaving = 0;
}

void leaveScheduler(void) {
  Thread **link = &threads;
  while (*link != self) link = &(*link)->next;
  *link = self->next;
  wake(self, INT_MAX);
  /* The kernel keeps the main thread until the whole process ends. */
  leaving = self == &mainThread ? 0 : REAL(syscall)(SYS_gettid);
  self = NULL;
  if (threads) giveBaton(choose());
}

/* ---- Waiting ---- */

static Wakeup switchThreads(const void *awaited, Nanos until) {
  int error = errno;
  self->awaited = awaited;
  self->until = until;
  self->wakeup = TIMED_OUT;
  giveBaton(choose());
  takeBaton();
  Wakeup wakeup = self->wakeup;
  wakeThread(self, wakeup);
  handleSignals();
  errno = error;
  return wakeup;
}

/* After this many polls without a wait, each further poll takes 1 to 10 ms. Otherwise time would never pass. */
enum { FREE_POLLS = 1000, SLOWEST_POLL = 10000 };

Wakeup park(const void *awaited, Nanos until) {
  if (!self) return WOKEN;
  if (until <= now) {
    if (self->polls < SLOWEST_POLL) self->polls++;
    return switchThreads(awaited, self->polls > FREE_POLLS ? now + self->polls * MICROSECOND : now);
  }
  Nanos began = now;
  Wakeup wakeup = switchThreads(awaited, until);
  if (now > began) {
    self->polls = 0;
    planStall(self);
  }
  return wakeup;
}

/*
 * Computing takes no simulated time, so the handlers of two messages would never overlap. After some of its waits, a
 * thread therefore stalls for up to a millisecond at one of its next few points of preemption. It does so only once, so
 * a busy thread does not fall behind.
 */
enum { STALL_ODDS = 8, STALL_POINTS = 8, SWITCH_ODDS = 16 };

void planStall(Thread *thread) {
  thread->pointsBeforeStall = drawBelow(STALL_ODDS) == 0 ? 1 + drawBelow(STALL_POINTS) : 0;
}

void preempt(void) {
  if (!self || !threads->next) return;
  if (self->pointsBeforeStall > 0 && --self->pointsBeforeStall == 0) {
    switchThreads(NULL, now + 1 + drawBelow(MILLISECOND));
  } else if (drawBelow(SWITCH_ODDS) == 0) {
    switchThreads(NULL, now);
  }
}
