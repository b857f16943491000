/* The descriptors that the launcher leaves open, above those that a program expects to get. */
#pragma once

enum {
  CONTROL = 100, /* The socket for frames and reports. */
  FEED,          /* The writing end of the pipe that is stdin. */
  OUTPUT,        /* The original stdout, which the program may redirect. */
  ERRORS,        /* The original stderr. */
  LIFELINE       /* The reading end of a pipe that closes when the launcher dies. */
};
