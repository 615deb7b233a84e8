// Abseil's headers name these types; nothing here starts a thread.
#ifndef WR_WASI_PTHREAD_H_
#define WR_WASI_PTHREAD_H_

#include <sys/types.h>
#include <time.h>
#define __NEED_pthread_t
#include <bits/alltypes.h>

#ifdef __cplusplus
extern "C"
#endif
    pthread_t pthread_self(void);

#endif  // WR_WASI_PTHREAD_H_
