/*
 * A library for LD_PRELOAD that adds seconds to the wall clock and the monotonic clock. Each process maps the number from
 * the file that MOVABLE_CLOCK names, so the clocks of all processes move at the same instant. libfaketime can do that only
 * by opening its file at every reading of a clock.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

/* A deadline does not name its clock. One of over 31 years is a date. */
#define LONGEST_UPTIME 1000000000

static const volatile int64_t *seconds;
static int (*real_gettime)(clockid_t, struct timespec *);
static int (*real_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

/* The constructor of another library may read the clock before this one has run. */
__attribute__((constructor)) static void load(void) {
    if (seconds != NULL) {
        return;
    }
    real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    /* On x86, dlsym may find an older version for another layout of pthread_cond_t. */
    real_timedwait = dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
    if (real_timedwait == NULL) {
        real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    }
    int file = open(getenv("MOVABLE_CLOCK"), O_RDONLY);
    seconds = mmap(NULL, sizeof *seconds, PROT_READ, MAP_SHARED, file, 0);
    if (seconds == MAP_FAILED) {
        perror("cannot map the file that MOVABLE_CLOCK names");
        abort();
    }
    close(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    load();
    int result = real_gettime(clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC)) {
        now->tv_sec += *seconds;
    }
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    struct timespec exact;
    int result = clock_gettime(CLOCK_REALTIME, &exact);
    TIMESPEC_TO_TIMEVAL(now, &exact);
    return result;
}

time_t time(time_t *copy) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (copy != NULL) {
        *copy = now.tv_sec;
    }
    return now.tv_sec;
}

/*
 * Java's threads sleep here, and the kernel compares the deadline with the real clock. A thread must notice that the clock
 * has moved past its deadline. So a long sleep ends after a second with a spurious wake-up, which POSIX allows.
 */
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    load();
    struct timespec real = {.tv_sec = deadline->tv_sec - *seconds, .tv_nsec = deadline->tv_nsec};
    struct timespec soon;
    real_gettime(real.tv_sec < LONGEST_UPTIME ? CLOCK_MONOTONIC : CLOCK_REALTIME, &soon);
    soon.tv_sec++;
    if (real.tv_sec <= soon.tv_sec) {
        return real_timedwait(condition, mutex, &real);
    }
    real_timedwait(condition, mutex, &soon);
    return 0;
}
