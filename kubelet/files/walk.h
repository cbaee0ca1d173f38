/* Walks a directory that containers can write to. They decide how deep it is, and nftw() recurses,
 * so a walk must stop before the thread's stack does. */
#pragma once
#include <ftw.h>

enum { WALK_DEPTH_MAX = 256 }; /* takes about 100 KB of stack */

/* Follows no link and stays on one file system. `visit` returns walk_next(). Returns 0, or -1 with
 * errno. */
static inline int walk_tree(const char *dir,
                            int (*visit)(const char *, const struct stat *, int, struct FTW *))
{
    enum { OPEN_DIRECTORIES = 16 };
    return nftw(dir, visit, OPEN_DIRECTORIES, FTW_PHYS | FTW_MOUNT | FTW_ACTIONRETVAL);
}

static inline int walk_next(int type, const struct FTW *place)
{
    return type == FTW_D && place->level >= WALK_DEPTH_MAX ? FTW_SKIP_SUBTREE : FTW_CONTINUE;
}
