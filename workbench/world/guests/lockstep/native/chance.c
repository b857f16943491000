/* Derives all random numbers from the seed. */
#include "lockstep.h"

#include <stdlib.h>
#include <sys/random.h>

/* The program and the scheduler have a stream each, so the program's numbers do not depend on how often it waits. */
static uint64_t ofProgram, ofScheduler, schedulerSeed;

/* SplitMix64, see https://prng.di.unimi.it/splitmix64.c. */
static uint64_t next(uint64_t *state) {
  uint64_t z = *state += 0x9e3779b97f4a7c15;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
  z = (z ^ z >> 27) * 0x94d049bb133111eb;
  return z ^ z >> 31;
}

void seedChance(uint64_t seed) {
  ofProgram = next(&seed);
  schedulerSeed = next(&seed);
}

/*
 * The scheduler's stream starts anew in each millisecond. A race then survives when shrinking removes the requests
 * before it.
 */
uint64_t drawBelow(uint64_t bound) {
  static Nanos current = -1;
  if (current != now / MILLISECOND) {
    current = now / MILLISECOND;
    uint64_t start = schedulerSeed + current;
    ofScheduler = next(&start);
  }
  return next(&ofScheduler) % bound;
}

static void fill(void *buffer, size_t length) {
  for (size_t i = 0; i < length; i++) ((unsigned char *)buffer)[i] = next(&ofProgram);
}

ssize_t getrandom(void *buffer, size_t length, unsigned flags UNUSED) {
  fill(buffer, length);
  return length;
}

int getentropy(void *buffer, size_t length) {
  fill(buffer, length);
  return 0;
}

void arc4random_buf(void *buffer, size_t length) { fill(buffer, length); }

uint32_t arc4random(void) { return next(&ofProgram); }

uint32_t arc4random_uniform(uint32_t bound) { return bound == 0 ? 0 : next(&ofProgram) % bound; }
