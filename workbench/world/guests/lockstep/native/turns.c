/* Takes turns with the simulator. ../Connection.ts describes frames and reports. */
#include "lockstep.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

Nanos now, wallAhead, shownTime;
bool hasThreads, hasEndedTurn;

/* The input that is not in the pipe of stdin yet. */
static char *unfed;
static size_t unfedLength;

static bool hasUnread(int pipe) {
  int count = 0;
  REAL(ioctl)(pipe, FIONREAD, &count);
  return count > 0;
}

static void report(const char *line) {
  if (REAL(write)(CONTROL, line, strlen(line)) < 0) _exit(1);
}

/* Reads a part of a frame. The process ends if the simulator is gone. */
static void receive(void *buffer, size_t length) {
  for (size_t done = 0; done < length;) {
    ssize_t count = REAL(read)(CONTROL, (char *)buffer + done, length - done);
    if (count > 0) done += count;
    else if (count == 0 || errno != EINTR) _exit(1);
  }
}

bool endTurn(Nanos deadline) {
  static pid_t realPid;
  if (!hasEndedTurn) realPid = REAL(getpid)();
  hasEndedTurn = true;

  char line[64];
  Nanos delay = deadline == NEVER ? -1 : deadline - now;
  snprintf(line, sizeof line, "wait %d %" PRId64 " %d %d %d\n", realPid, delay, hasUnread(OUTPUT), hasUnread(ERRORS),
           hasThreads);
  report(line);

  struct {
    int64_t monotonic, wall, inputLength;
  } header;
  receive(&header, sizeof header);
  now = header.monotonic;
  if (shownTime < now) shownTime = now;
  wallAhead = header.wall - now;
  if (header.inputLength > 0) {
    unfed = realloc(unfed, unfedLength + header.inputLength);
    if (!unfed) abort();
    receive(unfed + unfedLength, header.inputLength);
    unfedLength += header.inputLength;
  }
  return header.inputLength > 0;
}

void feedInput(void) {
  ssize_t count = unfedLength > 0 ? REAL(write)(FEED, unfed, unfedLength) : 0;
  if (count > 0) {
    unfedLength -= count;
    memmove(unfed, unfed + count, unfedLength);
  }
}

void refuse(const char *kind, const char *call) {
  char line[128];
  snprintf(line, sizeof line, "refuse %s %s\n", kind, call);
  report(line);
  for (char ignored;;) receive(&ignored, 1);
}
