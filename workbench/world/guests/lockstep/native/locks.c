/* Locks, conditions, semaphores and futexes. A thread tries the real lock, and parks while it is taken. */
#include "lockstep.h"

#include <limits.h>
#include <linux/futex.h>
#include <semaphore.h>

/* Unlike Linux, a thread that takes its own lock again always waits, and never gets EDEADLK. */
static int awaitLock(int (*attempt)(void *), void *lock, Nanos until) {
  int error;
  while ((error = attempt(lock)) == EBUSY) {
    Wakeup wakeup = park(lock, until);
    if (wakeup == TIMED_OUT || wakeup == REJECTED) return wakeup;
  }
  return error;
}

static int acquire(int (*attempt)(void *), void *lock, Nanos until) {
  preempt();
  return awaitLock(attempt, lock, until);
}

/* Ends a call with `result`, and wakes the waiters of an object. They may run before the caller does. */
static int release(const void *awaited, int limit, int result) {
  if (wake(awaited, limit) > 0) preempt();
  return result;
}

/* ---- Mutexes ---- */

static int tryMutex(void *mutex) { return pthread_mutex_trylock(mutex); }

int pthread_mutex_lock(pthread_mutex_t *mutex) { return acquire(tryMutex, mutex, NEVER); }

int pthread_mutex_clocklock(pthread_mutex_t *mutex, clockid_t clock, const struct timespec *time) {
  return acquire(tryMutex, mutex, deadlineAt(clock, time));
}

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *time) {
  return acquire(tryMutex, mutex, deadlineAt(CLOCK_REALTIME, time));
}

int pthread_mutex_unlock(pthread_mutex_t *mutex) { return release(mutex, 1, REAL(pthread_mutex_unlock)(mutex)); }

/* ---- Locks for readers and writers ---- */

static int tryReading(void *lock) { return pthread_rwlock_tryrdlock(lock); }

static int tryWriting(void *lock) { return pthread_rwlock_trywrlock(lock); }

int pthread_rwlock_rdlock(pthread_rwlock_t *lock) { return acquire(tryReading, lock, NEVER); }

int pthread_rwlock_clockrdlock(pthread_rwlock_t *lock, clockid_t clock, const struct timespec *time) {
  return acquire(tryReading, lock, deadlineAt(clock, time));
}

int pthread_rwlock_timedrdlock(pthread_rwlock_t *lock, const struct timespec *time) {
  return acquire(tryReading, lock, deadlineAt(CLOCK_REALTIME, time));
}

int pthread_rwlock_wrlock(pthread_rwlock_t *lock) { return acquire(tryWriting, lock, NEVER); }

int pthread_rwlock_clockwrlock(pthread_rwlock_t *lock, clockid_t clock, const struct timespec *time) {
  return acquire(tryWriting, lock, deadlineAt(clock, time));
}

int pthread_rwlock_timedwrlock(pthread_rwlock_t *lock, const struct timespec *time) {
  return acquire(tryWriting, lock, deadlineAt(CLOCK_REALTIME, time));
}

int pthread_rwlock_unlock(pthread_rwlock_t *lock) { return release(lock, INT_MAX, REAL(pthread_rwlock_unlock)(lock)); }

/* ---- Spin locks ---- */

static int trySpinLock(void *lock) { return pthread_spin_trylock(lock); }

int pthread_spin_lock(pthread_spinlock_t *lock) { return acquire(trySpinLock, (void *)lock, NEVER); }

int pthread_spin_unlock(pthread_spinlock_t *lock) { return release((void *)lock, 1, REAL(pthread_spin_unlock)(lock)); }

/* ---- Conditions ---- */

/* glibc never sees a condition, so its memory holds only its clock. The zeros of a static one mean CLOCK_REALTIME. */
static clockid_t *clockOf(pthread_cond_t *condition) { return (clockid_t *)condition; }

int pthread_cond_init(pthread_cond_t *condition, const pthread_condattr_t *attributes) {
  *clockOf(condition) = CLOCK_REALTIME;
  return attributes ? pthread_condattr_getclock(attributes, clockOf(condition)) : 0;
}

int pthread_cond_destroy(pthread_cond_t *condition UNUSED) { return 0; }

static void relock(void *mutex) { awaitLock(tryMutex, mutex, NEVER); }

static int awaitCondition(pthread_cond_t *condition, pthread_mutex_t *mutex, Nanos until) {
  /* No other thread may run between unlocking and parking, or its signal would be lost. */
  int error = REAL(pthread_mutex_unlock)(mutex);
  if (error) return error;
  wake(mutex, 1);
  pthread_cleanup_push(relock, mutex);
  error = parkCancellably(condition, until);
  pthread_cleanup_pop(true);
  return error == INTERRUPTED ? 0 : error;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  return awaitCondition(condition, mutex, NEVER);
}

int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *time) {
  return awaitCondition(condition, mutex, deadlineAt(clock, time));
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *time) {
  return awaitCondition(condition, mutex, deadlineAt(*clockOf(condition), time));
}

int pthread_cond_signal(pthread_cond_t *condition) { return release(condition, 1, 0); }

int pthread_cond_broadcast(pthread_cond_t *condition) { return release(condition, INT_MAX, 0); }

/* ---- Semaphores ---- */

static int awaitSemaphore(sem_t *semaphore, Nanos until) {
  while (sem_trywait(semaphore) != 0) {
    Wakeup wakeup = parkCancellably(semaphore, until);
    bool isRestarted = wakeup == INTERRUPTED && until == NEVER && self->restartsCall;
    if (wakeup != WOKEN && !isRestarted) return failWith(wakeup);
  }
  return 0;
}

int sem_wait(sem_t *semaphore) { return awaitSemaphore(semaphore, NEVER); }

int sem_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *time) {
  return awaitSemaphore(semaphore, deadlineAt(clock, time));
}

int sem_timedwait(sem_t *semaphore, const struct timespec *time) {
  return awaitSemaphore(semaphore, deadlineAt(CLOCK_REALTIME, time));
}

int sem_post(sem_t *semaphore) { return release(semaphore, 1, REAL(sem_post)(semaphore)); }

/* ---- Barriers and `pthread_once`. As with conditions, their memory holds this library's state. ---- */

/* A thread at a barrier. It lives on that thread's stack, since the first thread to continue may free the barrier. */
typedef struct Arrival {
  struct Arrival *previous;
  bool mayPass;
} Arrival;

typedef struct {
  unsigned size, count;
  Arrival *last;
} Barrier;
_Static_assert(sizeof(Barrier) <= sizeof(pthread_barrier_t), "A barrier must fit into the program's memory.");

int pthread_barrier_init(pthread_barrier_t *barrier, const pthread_barrierattr_t *attributes UNUSED, unsigned size) {
  *(Barrier *)barrier = (Barrier){.size = size};
  return size == 0 ? EINVAL : 0;
}

int pthread_barrier_destroy(pthread_barrier_t *barrier UNUSED) { return 0; }

int pthread_barrier_wait(pthread_barrier_t *memory) {
  Barrier *barrier = (Barrier *)memory;
  if (++barrier->count < barrier->size) {
    Arrival own = {.previous = barrier->last};
    barrier->last = &own;
    do park(barrier, NEVER);
    while (!own.mayPass);
    return 0;
  }
  for (; barrier->last; barrier->last = barrier->last->previous) barrier->last->mayPass = true;
  barrier->count = 0;
  return release(barrier, INT_MAX, PTHREAD_BARRIER_SERIAL_THREAD);
}

enum { NOT_RUN = PTHREAD_ONCE_INIT, RUNNING, DONE };

/* If the routine has thrown or was cancelled, the next caller runs it again. */
static void leaveOnce(void *memory) {
  pthread_once_t *once = memory;
  if (*once == RUNNING) *once = NOT_RUN;
  release(once, INT_MAX, 0);
}

int pthread_once(pthread_once_t *once, void (*routine)(void)) {
  while (*once == RUNNING) park(once, NEVER);
  if (*once == DONE) return 0;
  *once = RUNNING;
  pthread_cleanup_push(leaveOnce, once);
  routine();
  *once = DONE;
  pthread_cleanup_pop(true);
  return 0;
}

/* ---- Futexes, on which Rust builds its locks and channels ---- */

/* Unlike Linux, this ignores the masks of the BITSET operations, and reports a signal as a spurious wake. */
long useFutex(int *word, int operation, int value, const struct timespec *time) {
  int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE || command == FUTEX_WAKE_BITSET) return THEN_PREEMPT(wake(word, value));
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) refuse("call", "futex for more than waiting and waking");
  if (*word != value) return failWith(EAGAIN);
  clockid_t clock = operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  Nanos until = command == FUTEX_WAIT ? deadlineAfter(time) : deadlineAt(clock, time);
  Wakeup wakeup = park(word, until);
  return wakeup == TIMED_OUT || wakeup == REJECTED ? failWith(wakeup) : 0;
}
