/* Reads, writes and polls descriptors. They are real; a thread parks until the real call would not block. */
#include "lockstep.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/select.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>

/* ---- Polling ---- */

static int awaitReady(struct pollfd *fds, nfds_t count, Nanos until) {
  int ready = REAL(poll)(fds, count, 0);
  for (Wakeup wakeup = WOKEN; ready == 0 && wakeup == WOKEN && self;) {
    self->fds = fds;
    self->fdCount = count;
    wakeup = park(NULL, until);
    self->fdCount = 0;
    if (wakeup == INTERRUPTED) return failWith(EINTR);
    ready = REAL(poll)(fds, count, 0);
  }
  return ready;
}

static int awaitReadable(int fd, Nanos until) { return awaitReady(&(struct pollfd){fd, POLLIN, 0}, 1, until); }

int poll(struct pollfd *fds, nfds_t count, int millis) {
  return awaitReady(fds, count, deadlineIn(millis * MILLISECOND));
}

int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *timeout, const sigset_t *mask UNUSED) {
  return awaitReady(fds, count, deadlineAfter(timeout));
}

int epoll_wait(int fd, struct epoll_event *events, int limit, int millis) {
  int ready = awaitReadable(fd, deadlineIn(millis * MILLISECOND));
  return ready > 0 ? REAL(epoll_wait)(fd, events, limit, 0) : ready;
}

int epoll_pwait(int fd, struct epoll_event *events, int limit, int millis, const sigset_t *mask UNUSED) {
  return epoll_wait(fd, events, limit, millis);
}

int pselect(int end, fd_set *reads, fd_set *writes, fd_set *errors, const struct timespec *timeout,
            const sigset_t *mask UNUSED) {
  struct pollfd fds[end + 1];
  nfds_t count = 0;
  for (int fd = 0; fd < end; fd++) {
    short events = (reads && FD_ISSET(fd, reads) ? POLLIN : 0) | (writes && FD_ISSET(fd, writes) ? POLLOUT : 0);
    if (events) fds[count++] = (struct pollfd){fd, events, 0};
  }
  if (awaitReady(fds, count, deadlineAfter(timeout)) < 0) return -1;
  return REAL(select)(end, reads, writes, errors, &(struct timeval){0, 0});
}

int select(int end, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
  struct timespec duration = {timeout ? timeout->tv_sec : 0, timeout ? timeout->tv_usec * MICROSECOND : 0};
  return pselect(end, reads, writes, errors, timeout ? &duration : NULL, NULL);
}

/* The variant that programs call if they were compiled with _FORTIFY_SOURCE. */
int __poll_chk(struct pollfd *fds, nfds_t count, int millis, size_t size UNUSED) { return poll(fds, count, millis); }

/* ---- Reading ---- */

/* Whether a file is the one that the launcher left at a descriptor. */
static bool isSameFile(const struct stat *file, int fd) {
  struct stat other;
  return fstat(fd, &other) == 0 && other.st_dev == file->st_dev && other.st_ino == file->st_ino;
}

static bool isRandomDevice(const struct stat *file) {
  return S_ISCHR(file->st_mode) && (file->st_rdev == makedev(1, 8) || file->st_rdev == makedev(1, 9));
}

ssize_t readv(int fd, const struct iovec *buffers, int count) {
  struct stat file;
  if (fstat(fd, &file) != 0) return -1;
  if (isRandomDevice(&file) && count > 0) return getrandom(buffers->iov_base, buffers->iov_len, 0);
  /* A script that launches the node may read the output of a command, which arrives in real time. */
  bool isLaunching = !hasEndedTurn && self && !threads->next && !isSameFile(&file, FEED);
  if (!isLaunching && !S_ISREG(file.st_mode)) {
    if (awaitReadable(fd, fcntl(fd, F_GETFL) & O_NONBLOCK ? now : NEVER) < 0) return -1;
  }
  return REAL(readv)(fd, buffers, count);
}

ssize_t read(int fd, void *buffer, size_t length) { return readv(fd, &(struct iovec){buffer, length}, 1); }

ssize_t __read_chk(int fd, void *buffer, size_t length, size_t size UNUSED) { return read(fd, buffer, length); }

static ssize_t readStdin(void *cookie UNUSED, char *buffer, size_t length) { return read(0, buffer, length); }

/* The C library's own `stdin`, which C++ uses too, would bypass `read`. */
void adoptStandardStreams(void) {
  stdin = fopencookie(NULL, "r", (cookie_io_functions_t){.read = readStdin});
  stdin->_fileno = 0;
}

/* ---- Writing ---- */

static bool goesToSimulator(int fd) {
  struct stat file;
  return fstat(fd, &file) == 0 && (isSameFile(&file, OUTPUT) || isSameFile(&file, ERRORS));
}

/*
 * Output to the simulator is always written whole, even without blocking mode. The room in its pipe depends on how fast
 * the simulator reads, which must not influence the program.
 */
ssize_t write(int fd, const void *buffer, size_t length) {
  preempt();
  for (size_t done = 0;;) {
    ssize_t count = REAL(write)(fd, (const char *)buffer + done, length - done);
    if (count < 0 && errno != EAGAIN) return -1;
    if (count > 0) done += count;
    if (done == length) return length;
    if (!goesToSimulator(fd)) return count;
    REAL(poll)(&(struct pollfd){fd, POLLOUT, 0}, 1, -1);
  }
}
