/* Finds the C library's own versions of the calls in calls.h. */
#include "lockstep.h"

#include <dlfcn.h>

#define NAME_OF(name) #name,
static const char *const names[] = {REPLACED(NAME_OF) REFUSED(NAME_OF)};
static void *functions[CALL_COUNT];

void *findReal(Call call) {
  if (!functions[call]) functions[call] = dlsym(RTLD_NEXT, names[call]);
  return functions[call];
}

void findAllReal(void) {
  static bool isDone;
  if (isDone) return;
  isDone = true;
  for (Call call = 0; call < CALL_COUNT; call++) findReal(call);
  /* An older glibc lacks some of the calls, and the program must not see that error. */
  dlerror();
}
