#include "etcd-lite/member/test_snapshot.h"
#include "common/testing/saved_plane.h"
#include "common/testing/variables.h"
#include "etcd-lite/member/restore.h"

bool test_snapshot_restore(const struct cluster_options *options, struct error **err)
{
    const char *path = test_variable(VARIABLE_SNAPSHOT);
    if (!path || cluster_has_data(options->data_dir))
        return true;
    cleanup_json cJSON *manifest = saved_plane_read(path, err);
    if (!manifest)
        return false;
    if (restore_member(&(struct restore_options){.backup = path, .offset = SNAPSHOT_HEAD_SIZE},
                       options, err))
        return true;
    error_wrap(err, "cannot start from the snapshot %s", path);
    return false;
}
