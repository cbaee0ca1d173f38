#pragma once

/* Makes the built-in kinds known (object/resource.h). Once, first thing. */
void kinds_register(void);
/* Adds metrics.k8s.io, which is optional. */
void kinds_register_metrics(void);
