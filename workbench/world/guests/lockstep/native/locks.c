/* Locks, conditions, semaphores and futexes. A thread tries the real lock, and parks while it is taken. */
#include "lockstep.h"

#include <limits.h>
#include <linux/futex.h>
#include <semaphore.h>
#include <stdarg.h>
#include <sys/random.h>
#include <sys/syscall.h>

/* ---- Mutexes ---- */

static int lockMutex(pthread_mutex_t *mutex, Nanos until) {
  int error;
  while ((error = pthread_mutex_trylock(mutex)) == EBUSY) {
    if (park(mutex, until) == TIMED_OUT) return ETIMEDOUT;
  }
  return error;
}

int pthread_mutex_lock(pthread_mutex_t *mutex) {
  preempt();
  return lockMutex(mutex, NEVER);
}

int pthread_mutex_clocklock(pthread_mutex_t *mutex, clockid_t clock, const struct timespec *time) {
  return lockMutex(mutex, deadlineAt(clock, time));
}

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *time) {
  return lockMutex(mutex, deadlineAt(CLOCK_REALTIME, time));
}

int pthread_mutex_unlock(pthread_mutex_t *mutex) {
  wake(mutex, 1);
  return REAL(pthread_mutex_unlock)(mutex);
}

/* ---- Locks for readers and writers ---- */

static int lockWith(int (*attempt)(pthread_rwlock_t *), pthread_rwlock_t *lock) {
  int error;
  preempt();
  while ((error = attempt(lock)) == EBUSY) park(lock, NEVER);
  return error;
}

int pthread_rwlock_rdlock(pthread_rwlock_t *lock) { return lockWith(pthread_rwlock_tryrdlock, lock); }

int pthread_rwlock_wrlock(pthread_rwlock_t *lock) { return lockWith(pthread_rwlock_trywrlock, lock); }

int pthread_rwlock_unlock(pthread_rwlock_t *lock) {
  wake(lock, INT_MAX);
  return REAL(pthread_rwlock_unlock)(lock);
}

/* ---- Conditions ---- */

static int awaitCondition(pthread_cond_t *condition, pthread_mutex_t *mutex, Nanos until) {
  pthread_mutex_unlock(mutex);
  Wakeup wakeup = park(condition, until);
  lockMutex(mutex, NEVER);
  return wakeup == TIMED_OUT ? ETIMEDOUT : 0;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  return awaitCondition(condition, mutex, NEVER);
}

int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *time) {
  return awaitCondition(condition, mutex, deadlineAt(clock, time));
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *time) {
  /* glibc keeps the clock of a condition in this bit, and has no call that returns it. */
  clockid_t clock = condition->__data.__wrefs & 2 ? CLOCK_MONOTONIC : CLOCK_REALTIME;
  return awaitCondition(condition, mutex, deadlineAt(clock, time));
}

int pthread_cond_signal(pthread_cond_t *condition) {
  wake(condition, 1);
  return 0;
}

int pthread_cond_broadcast(pthread_cond_t *condition) {
  wake(condition, INT_MAX);
  return 0;
}

/* ---- Semaphores ---- */

static int awaitSemaphore(sem_t *semaphore, Nanos until) {
  while (sem_trywait(semaphore) != 0) {
    Wakeup wakeup = park(semaphore, until);
    if (wakeup != WOKEN) return failWith(wakeup == TIMED_OUT ? ETIMEDOUT : EINTR);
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

int sem_post(sem_t *semaphore) {
  wake(semaphore, 1);
  return REAL(sem_post)(semaphore);
}

/* ---- Futexes, on which Rust builds its locks and channels ---- */

static long futex(int *word, int operation, int value, const struct timespec *time) {
  int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE || command == FUTEX_WAKE_BITSET) {
    int count = wake(word, value);
    preempt();
    return count;
  }
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) return failWith(ENOSYS);
  if (*word != value) return failWith(EAGAIN);
  clockid_t clock = operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  Nanos until = command == FUTEX_WAIT ? deadlineAfter(time) : deadlineAt(clock, time);
  return park(word, until) == TIMED_OUT ? failWith(ETIMEDOUT) : 0;
}

/* glibc has no function for futexes, and had none for random bytes, so programs ask for both by number. */
long syscall(long number, ...) {
  long args[6];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < 6; i++) args[i] = va_arg(list, long);
  va_end(list);
  if (number == SYS_futex) return futex((int *)args[0], args[1], args[2], (const struct timespec *)args[3]);
  if (number == SYS_getrandom) return getrandom((void *)args[0], args[1], 0);
  return REAL(syscall)(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}
