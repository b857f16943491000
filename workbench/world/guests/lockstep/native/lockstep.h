/*
 * A library that runs an unchanged program in simulated time, on Linux with glibc. The dynamic linker loads it before
 * the C library (LD_PRELOAD), so its functions replace those that read a clock, draw random bytes or wait.
 *
 * Turns are taken at two levels, so that only one thing ever runs, and the seed decides which.
 *
 * Between the simulator and the process (turns.c, and ../LockStep.ts on the other side):
 *
 *   1. The simulator sends a frame with the time and the new input. Its own time then stands still.
 *   2. The process runs until all of its threads wait.
 *   3. The process reports its next deadline, and blocks until the next frame. The simulator reads its output.
 *
 * Between the threads of the process (scheduler.c):
 *
 *   1. Threads are real, but only the thread that holds the baton runs. The library therefore needs no locks.
 *   2. A call that would block parks its thread instead, and passes the baton to a random thread that can continue.
 *   3. If no thread can continue, the turn of the process is over.
 *
 * The other files each replace one family of calls in terms of `park` and `wake`, and calls.h lists all those calls. A
 * file uses only the files whose sections precede its own below; process.c comes last. launcher.c is a program of its
 * own, which starts a node with this library and ends it.
 */
#pragma once

/* The checked variants of `read` and `poll` are inline functions, which could not be replaced. */
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#include "calls.h"
#include "launcher.h"

#define UNUSED __attribute__((unused))

/* Fails as a system call does. */
static inline int failWith(int error) {
  errno = error;
  return -1;
}

/* A duration, or a time on the node's monotonic clock. */
typedef int64_t Nanos;

#define MICROSECOND ((Nanos)1000)
#define MILLISECOND (1000 * MICROSECOND)
#define SECOND (1000 * MILLISECOND)
#define NEVER INT64_MAX
#define MALFORMED INT64_MIN /* The deadline of a timeout that Linux rejects. */

/* Why a parked thread continues. Each value is the error that most calls report for it. */
typedef enum {
  WOKEN = 0, /* This may be spurious, so the caller checks its condition again. */
  TIMED_OUT = ETIMEDOUT,
  INTERRUPTED = EINTR,
  REJECTED = EINVAL /* The deadline was MALFORMED. */
} Wakeup;

/* Slows down a thread that polls, see `brakePoll` in scheduler.c. */
typedef struct {
  Nanos polled;  /* How long the thread has been polling. */
  Nanos owed;    /* The cost of the polls for which it has not waited yet. */
  Nanos until;   /* The end of the current wait for that cost. */
  int freePolls; /* The polls that cost nothing, because input has just arrived. */
} Brake;

typedef struct Thread {
  struct Thread *next;
  pthread_t id;
  int baton;             /* A futex, on which the thread really sleeps. */
  const void *awaited;   /* The address of the lock or other object for which it waits. */
  uint64_t ticket;       /* Its place in the order in which threads began to wait. */
  Nanos until;           /* It can continue from this time on. */
  Wakeup wakeup;
  struct pollfd *fds;    /* The descriptors whose readiness also wakes it. */
  nfds_t fdCount;
  uint64_t signals;      /* The signals that it handles when it continues, one bit each. */
  bool restartsCall;     /* Whether all handlers that interrupted its last wait have SA_RESTART. */
  bool isCancellable;    /* Whether `pthread_cancel` ends its current wait. */
  bool isCancelled;
  Brake brake;
  int pointsBeforeStall; /* Zero if no stall is planned. */
  int streamLocks;       /* How many locks of streams it holds, including nested ones. */
} Thread;

/* The names below must not collide with those of the program. */
#pragma GCC visibility push(hidden)

/* ---- calls.c ---- */

#define NUMBER_OF(name) CALL_##name,
typedef enum { REPLACED(NUMBER_OF) REFUSED(NUMBER_OF) CALL_COUNT } Call;

/* The C library's own version of a function that this library replaces. */
#define REAL(name) ((__typeof__(&name))findReal(CALL_##name))
void *findReal(Call call);

/* Must precede the second thread, since a later search could wait for a thread that is parked inside `dlopen`. */
void findAllReal(void);

/* ---- turns.c ---- */

/* The time of the current turn, and how far the wall clock is ahead of it. */
extern Nanos now, wallAhead;

/* The time that the program sees. Each reading of a clock takes a microsecond, so this may be a little after `now`. */
extern Nanos shownTime;

/* Whether the process has ever started a second thread. */
extern bool hasThreads;

/* False while the process starts. Until then it may be a script that only launches the node. */
extern bool hasEndedTurn;

/* Ends the turn, and waits for the next: until `deadline`, or until input arrives. Returns whether input arrived. */
bool endTurn(Nanos deadline);

/* Moves as much input into stdin as its pipe takes. */
void feedInput(void);

/* Makes the simulator end the test because of a call. `kind` is "child", "timer", "thread" or just "call". */
_Noreturn void refuse(const char *kind, const char *call);

/* ---- chance.c ---- */

void seedChance(uint64_t seed);

/* A random number below `bound`, for the scheduler. */
uint64_t drawBelow(uint64_t bound);

/* ---- scheduler.c ---- */

/* All threads, the newest first. */
extern Thread *threads;
extern Thread mainThread;

/* The calling thread. It is NULL for a thread that has left the scheduler and is about to end. */
extern __thread Thread *self __attribute__((tls_model("initial-exec")));

/* Lets other threads run until `wake(awaited)`, a signal or the time `until`. */
Wakeup park(const void *awaited, Nanos until);

/* Lets other threads run until a time, although the calling thread has not asked to wait. */
void stall(Nanos until);

/* Lets up to `limit` threads that wait for an object continue, and returns their number. The caller keeps the baton. */
int wake(const void *awaited, int limit);
void wakeThread(Thread *thread, Wakeup why);

/*
 * Marks a point at which the kernel could interrupt the calling thread, and sometimes does so. A thread that holds the
 * lock of a stream is not interrupted, because glibc takes such locks itself, and would really wait for the thread.
 * Rust takes a free lock without such a point, so lines that its threads write to `stdout()` in pieces are never torn.
 */
void preempt(void);

#define THEN_PREEMPT(call)     \
  ({                           \
    __auto_type result = call; \
    preempt();                 \
    result;                    \
  })

/* Draws whether and where `preempt` stalls a thread before its next wait. */
void planStall(Thread *thread);

/* Blocks a new thread until it is chosen. */
void enterScheduler(Thread *thread);

/* Removes the calling thread from the scheduler, and passes the baton on. */
void leaveScheduler(void);

/* ---- threads.c ---- */

void adoptMainThread(void);

/* Like `park`, for the calls in which `pthread_cancel` ends a thread. */
Wakeup parkCancellably(const void *awaited, Nanos until);

/* ---- clocks.c ---- */

/* The deadlines of timeouts. A missing timeout never ends. */
Nanos deadlineAt(clockid_t clock, const struct timespec *time);
Nanos deadlineAfter(const struct timespec *duration);
struct timespec timeLeft(Nanos deadline);

/* ---- locks.c ---- */

long useFutex(int *word, int operation, int value, const struct timespec *time);

/* ---- descriptors.c and streams.c ---- */

void adoptStdin(void);

/* ---- refusals.c ---- */

/* Ends the test if this system call would arm a timer of the kernel. */
void refuseTimerByNumber(long number, const long args[]);

#pragma GCC visibility pop
