/*
 * `launcher <library> <program> [arguments]` starts a node with the library, and stays as its parent. When the node
 * ends, on SIGTERM, and when the simulator dies, it kills all processes that descend from it. It ends as the node did.
 *
 * Without arguments, it exits with 0 if this machine lets it turn off address randomisation.
 */
#define _GNU_SOURCE
#include "launcher.h"

#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* The descriptor at which the simulator passes its socket. */
enum { INHERITED_CONTROL = 3 };

/* Python and Ruby hash objects by their address, so addresses decide the order of sets. */
static bool fixAddresses(void) { return personality(personality(0xffffffff) | ADDR_NO_RANDOMIZE) >= 0; }

static void move(int from, int to) {
  dup2(from, to);
  close(from);
}

/*
 * Makes stdin, stdout and stderr pipes, as under Maelstrom. Node.js cannot create pipes, so the simulator opens the
 * last two through /proc, and then answers with one byte.
 */
static bool connectPipes(void) {
  int input[2], output[2], errors[2];
  move(INHERITED_CONTROL, CONTROL);
  if (pipe(input) != 0 || pipe(output) != 0 || pipe(errors) != 0) return false;
  move(input[0], STDIN_FILENO);
  move(input[1], FEED);
  fcntl(FEED, F_SETFL, O_NONBLOCK);
  move(output[1], STDOUT_FILENO);
  dup2(STDOUT_FILENO, OUTPUT);
  move(errors[1], STDERR_FILENO);
  dup2(STDERR_FILENO, ERRORS);
  close(output[0]);
  close(errors[0]);
  char answer;
  return dprintf(CONTROL, "ready\n") > 0 && read(CONTROL, &answer, 1) == 1;
}

/*
 * SIGKILL leaves the launcher no time to clean up. The kernel then kills this process group, as the pipe closes. Only
 * a daemon that has left the group survives.
 */
static void dieWithLauncher(int lifeline) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  move(lifeline, LIFELINE);
  fcntl(LIFELINE, F_SETOWN, -getpid());
  fcntl(LIFELINE, F_SETSIG, SIGKILL);
  fcntl(LIFELINE, F_SETFL, O_ASYNC);
}

static _Noreturn void becomeNode(const char *library, char **command, int lifeline) {
  setpgid(0, 0);
  dieWithLauncher(lifeline);
  fixAddresses();
  setenv("LD_PRELOAD", library, 1);
  execv(command[0], command);
  perror(command[0]);
  _exit(127);
}

/* Returns the status of the node once it has ended, or that of SIGKILL if the launcher is told to end first. */
static int awaitNode(pid_t node, const sigset_t *signals) {
  int status = SIGKILL;
  while (sigwaitinfo(signals, NULL) != SIGTERM && waitpid(node, &status, WNOHANG) == 0) continue;
  return status;
}

/* Orphans become children of the launcher, so killing its children again and again reaches all descendants. */
static void killDescendants(pid_t node) {
  char path[64];
  snprintf(path, sizeof path, "/proc/self/task/%d/children", getpid());
  kill(-node, SIGKILL);
  do {
    FILE *children = fopen(path, "r");
    for (pid_t child; children && fscanf(children, "%d", &child) == 1;) kill(child, SIGKILL);
    if (children) fclose(children);
  } while (wait(NULL) > 0);
}

int main(int argc, char **argv) {
  if (argc < 3) return fixAddresses() ? 0 : 1;
  int lifeline[2];
  if (!connectPipes() || pipe2(lifeline, O_CLOEXEC) != 0) return 127;

  sigset_t signals, original;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGCHLD);
  sigprocmask(SIG_BLOCK, &signals, &original);
  pid_t simulator = getppid();
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (getppid() != simulator) return 1;
  /* Shrinking may crash a node hundreds of times. */
  setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});

  pid_t node = fork();
  if (node < 0) {
    perror("fork");
    return 127;
  }
  if (node == 0) {
    sigprocmask(SIG_SETMASK, &original, NULL);
    becomeNode(argv[1], argv + 2, lifeline[0]);
  }
  setpgid(node, node);

  int status = awaitNode(node, &signals);
  killDescendants(node);
  if (WIFSIGNALED(status)) {
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
    raise(WTERMSIG(status));
  }
  return WEXITSTATUS(status);
}
