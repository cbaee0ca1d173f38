#pragma once

/* Makes the built-in kinds known (object/resource.h). Once, first thing. */
void kinds_register(void);
