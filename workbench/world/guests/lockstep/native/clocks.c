/* Reads simulated clocks, and sleeps in simulated time. */
#include "lockstep.h"

#include <sys/time.h>

/* The last reading of the monotonic clock. Each reading takes a microsecond, so this may be a little after `now`. */
static Nanos lastReading;

static Nanos shownTime(void) { return lastReading > now ? lastReading : now; }

static Nanos offsetOf(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI ? wallAhead : 0;
}

static Nanos nanosOf(const struct timespec *time) { return time->tv_sec * SECOND + time->tv_nsec; }

static struct timespec timespecOf(Nanos nanos) { return (struct timespec){nanos / SECOND, nanos % SECOND}; }

/* ---- Deadlines ---- */

/* Programs write "forever" as a huge number, which would overflow in nanoseconds. */
static bool isEndless(const struct timespec *time) { return !time || time->tv_sec > 4000000000; }

Nanos deadlineAt(clockid_t clock, const struct timespec *time) {
  return isEndless(time) ? NEVER : nanosOf(time) - offsetOf(clock);
}

Nanos deadlineAfter(const struct timespec *duration) {
  return isEndless(duration) ? NEVER : deadlineIn(nanosOf(duration));
}

Nanos deadlineIn(Nanos duration) {
  if (duration < 0) return NEVER;
  return duration == 0 ? now : shownTime() + duration;
}

/* ---- Readings ---- */

static Nanos readClock(clockid_t clock) {
  /* Lets the simulator catch up, so that a loop that watches the clock still receives messages. */
  if (lastReading - now >= MILLISECOND) park(NULL, lastReading);
  lastReading = shownTime() + MICROSECOND;
  return lastReading + offsetOf(clock);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  *time = timespecOf(readClock(clock));
  return 0;
}

int timespec_get(struct timespec *time, int base) {
  *time = timespecOf(readClock(CLOCK_REALTIME));
  return base;
}

int gettimeofday(struct timeval *time, void *zone UNUSED) {
  Nanos nanos = readClock(CLOCK_REALTIME);
  *time = (struct timeval){nanos / SECOND, nanos % SECOND / MICROSECOND};
  return 0;
}

time_t time(time_t *result) {
  time_t seconds = readClock(CLOCK_REALTIME) / SECOND;
  if (result) *result = seconds;
  return seconds;
}

clock_t clock(void) { return readClock(CLOCK_PROCESS_CPUTIME_ID) / (SECOND / CLOCKS_PER_SEC); }

/* ---- Sleeping ---- */

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
  bool isAbsolute = flags & TIMER_ABSTIME;
  Nanos until = isAbsolute ? deadlineAt(clock, time) : deadlineAfter(time);
  if (park(NULL, until) != INTERRUPTED) return 0;
  if (left && !isAbsolute) *left = timespecOf(until > now ? until - now : 0);
  return EINTR;
}

int nanosleep(const struct timespec *duration, struct timespec *left) {
  int error = clock_nanosleep(CLOCK_MONOTONIC, 0, duration, left);
  return error ? failWith(error) : 0;
}

int usleep(useconds_t micros) {
  struct timespec duration = timespecOf(micros * MICROSECOND);
  return nanosleep(&duration, NULL);
}

unsigned sleep(unsigned seconds) {
  struct timespec left = {seconds, 0};
  return nanosleep(&left, &left) == 0 ? 0 : left.tv_sec;
}

int pause(void) {
  park(NULL, NEVER);
  return failWith(EINTR);
}
