/* What containerd's own API knows about images, and CRI does not. With another runtime, or behind a
 * proxy that passes on only CRI, these functions find nothing. */
#pragma once
#include "kubelet/cri/cri.h"

/* A number that changes while the node downloads or unpacks any layer; 0 if that is unknown.
 * containerd writes a download in steps of up to 1 MiB. */
uint64_t image_store_progress(const struct cri *cri);
/* If a pull has failed because a resumed download has the wrong digest, discards that download. */
void image_store_discard_bad_download(const struct cri *cri, const char *pull_error);
/* Finds the image NAME[:TAG]@DIGEST among those of that repository that have only a tag, as
 * imported ones do. Returns its ID, which the caller frees, or NULL. */
char *image_store_find_by_digest(const struct cri *cri, const char *image);
/* Whether an error of the runtime says that part of an image is missing or damaged on the node. */
bool image_store_is_damaged(const char *runtime_error);
