/* Reports calls that start something in real time, beside the simulation. */
#include "lockstep.h"

#include <dlfcn.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <threads.h>

/* ---- Child processes ---- */

/* A script may run commands while it launches the node. The simulator checks that none runs beside another. */
static void refuseChild(void) {
  if (hasEndedTurn) refuse("child", "fork");
}

pid_t fork(void) {
  refuseChild();
  pid_t child = REAL(fork)();
  if (child == 0 && self) {
    /* Only the calling thread exists in the child. */
    threads = self;
    self->next = NULL;
  }
  return child;
}

/* The real `vfork` cannot be called from a function that returns. */
pid_t vfork(void) { return fork(); }

pid_t _Fork(void) {
  refuseChild();
  return REAL(_Fork)();
}

int posix_spawn(pid_t *child, const char *path, const posix_spawn_file_actions_t *actions,
                const posix_spawnattr_t *attributes, char *const args[], char *const environment[]) {
  refuseChild();
  return REAL(posix_spawn)(child, path, actions, attributes, args, environment);
}

int posix_spawnp(pid_t *child, const char *name, const posix_spawn_file_actions_t *actions,
                 const posix_spawnattr_t *attributes, char *const args[], char *const environment[]) {
  refuseChild();
  return REAL(posix_spawnp)(child, name, actions, attributes, args, environment);
}

int system(const char *command) {
  refuseChild();
  return REAL(system)(command);
}

FILE *popen(const char *command, const char *mode) {
  refuseChild();
  return REAL(popen)(command, mode);
}

/* ---- The kernel's timers. Disarming one is harmless. ---- */

static bool isArmed(const struct itimerspec *setting) { return setting->it_value.tv_sec || setting->it_value.tv_nsec; }
static bool isSet(const struct itimerval *setting) { return setting && timerisset(&setting->it_value); }

unsigned alarm(unsigned seconds) {
  if (seconds > 0) refuse("timer", "alarm");
  return 0;
}

useconds_t ualarm(useconds_t micros, useconds_t interval UNUSED) {
  if (micros > 0) refuse("timer", "ualarm");
  return 0;
}

int setitimer(__itimer_which_t which, const struct itimerval *setting, struct itimerval *old) {
  if (isSet(setting)) refuse("timer", "setitimer");
  return REAL(setitimer)(which, setting, old);
}

int timerfd_settime(int fd, int flags, const struct itimerspec *setting, struct itimerspec *old) {
  if (isArmed(setting)) refuse("timer", "timerfd_settime");
  return REAL(timerfd_settime)(fd, flags, setting, old);
}

/*
 * Ruby before 3.3 has a timer that repeats SIGVTALRM, in case a thread missed the signal just before it blocked. A
 * parked thread misses no signal, so that timer is never armed.
 */
static timer_t repeater;
static bool hasRepeater;

int timer_create(clockid_t clock, struct sigevent *event, timer_t *timer) {
  int result = REAL(timer_create)(clock, event, timer);
  if (result == 0 && event && event->sigev_signo == SIGVTALRM && dlsym(RTLD_DEFAULT, "ruby_init")) {
    repeater = *timer;
    hasRepeater = true;
  }
  return result;
}

int timer_settime(timer_t timer, int flags, const struct itimerspec *setting, struct itimerspec *old) {
  if (hasRepeater && timer == repeater) return 0;
  if (isArmed(setting)) refuse("timer", "timer_settime");
  return REAL(timer_settime)(timer, flags, setting, old);
}

void refuseTimerByNumber(long number, const long args[]) {
  if (number == SYS_timerfd_settime && isArmed((void *)args[2])) refuse("timer", "timerfd_settime");
  if (number == SYS_timer_settime && isArmed((void *)args[2])) refuse("timer", "timer_settime");
  if (number == SYS_setitimer && isSet((void *)args[1])) refuse("timer", "setitimer");
#ifdef SYS_alarm
  if (number == SYS_alarm) alarm(args[0]);
#endif
}

/* ---- The threads of C11, which glibc starts without `pthread_create` ---- */

int thrd_create(thrd_t *id UNUSED, thrd_start_t run UNUSED, void *argument UNUSED) { refuse("thread", "thrd_create"); }
