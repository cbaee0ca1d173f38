/* Serves the view of pods that common/api/pod_view.h describes. */
#pragma once

/* Call it once, after the core group has been registered. */
void pod_view_register(void);
