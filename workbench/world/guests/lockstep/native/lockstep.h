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
 * The other files each replace one family of calls in terms of `park` and `wake`: threads.c, locks.c, clocks.c,
 * descriptors.c, signals.c and chance.c. refusals.c reports calls that would escape the simulation. launcher.c is a
 * program of its own, which starts a node with this library and ends it.
 *
 * A call that is not replaced keeps the baton while it blocks. The simulator notices that, and ends the test.
 */
#pragma once

/* The checked variants of `read` and `poll` are inline functions, which could not be replaced. */
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE

#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

/* The descriptors that the launcher leaves open, above those that a program expects to get. */
enum {
  CONTROL = 100, /* The socket for frames and reports. */
  FEED,          /* The writing end of the pipe that is stdin. */
  OUTPUT,        /* The original stdout, which the program may redirect. */
  ERRORS         /* The original stderr. */
};

/* The C library's own version of a function that this library replaces. */
#define REAL(name)                                \
  ({                                              \
    static __typeof__(&name) real;                \
    if (!real) real = dlsym(RTLD_NEXT, #name);    \
    real;                                         \
  })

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

/* Why a parked thread continues. */
typedef enum { TIMED_OUT, WOKEN, INTERRUPTED } Wakeup;

typedef struct Thread {
  struct Thread *next;
  pthread_t id;
  int hasBaton;          /* A futex, on which the thread really sleeps. */
  const void *awaited;   /* The address of the lock or other object for which it waits. */
  Nanos until;           /* It can continue from this time on. */
  Wakeup wakeup;
  struct pollfd *fds;    /* The descriptors whose readiness also wakes it. */
  nfds_t fdCount;
  uint64_t signals;      /* The signals that it handles when it continues, one bit each. */
  int polls;             /* How often it has polled since it last waited. */
  int pointsBeforeStall; /* Zero if no stall is planned. */
} Thread;

/* The names below must not collide with those of the program. */
#pragma GCC visibility push(hidden)

/* ---- turns.c ---- */

/* The time of the current turn, and how far the wall clock is ahead of it. */
extern Nanos now, wallAhead;

/* The process id that the program sees. */
extern pid_t simulatedPid;

/* False while the process starts. Until then it may be a script that only launches the node. */
extern bool hasEndedTurn;

/* Ends the turn, and returns when the next one begins: at `deadline`, or earlier with input. */
void endTurn(Nanos deadline);

/* Moves as much input into stdin as its pipe takes. */
void feedInput(void);

/* Makes the simulator end the test because of a call. */
_Noreturn void refuse(const char *call);

/* ---- scheduler.c ---- */

/* All threads, the newest first. */
extern Thread *threads;

/* The calling thread. It is NULL for a thread that has left the scheduler and is about to end. */
extern __thread Thread *self __attribute__((tls_model("initial-exec")));

/* Lets other threads run until `wake(awaited)`, a signal or the time `until`. */
Wakeup park(const void *awaited, Nanos until);

/* Lets up to `limit` threads that wait for an object continue, and returns their number. The caller keeps the baton. */
int wake(const void *awaited, int limit);
void wakeThread(Thread *thread, Wakeup why);

/* Marks a point at which the kernel could interrupt the calling thread, and sometimes does so. */
void preempt(void);

/* Draws whether and where `preempt` stalls a thread before its next wait. */
void planStall(Thread *thread);

/* Blocks a new thread until it is chosen. */
void takeBaton(void);

/* Removes the calling thread from the scheduler, and passes the baton on. */
void leaveScheduler(void);

/* ---- threads.c ---- */

extern Thread mainThread;
void adoptMainThread(void);

/* The thread with this id, or NULL if it has ended. */
Thread *findThread(pthread_t id);

/* ---- clocks.c ---- */

/* The deadlines of timeouts. A missing or negative timeout never ends. */
Nanos deadlineAt(clockid_t clock, const struct timespec *time);
Nanos deadlineAfter(const struct timespec *duration);
Nanos deadlineIn(Nanos duration);

/* ---- descriptors.c ---- */

void adoptStandardStreams(void);

/* ---- signals.c ---- */

/* Runs the handlers of the signals that were sent to the calling thread while it was parked. */
void handleSignals(void);

/* ---- chance.c ---- */

void seedChance(uint64_t seed);

/* A random number below `bound`, for the scheduler. */
uint64_t drawBelow(uint64_t bound);

#pragma GCC visibility pop
