#include "apiserver/storage/observer.h"

void (*storage_observer)(const struct storage_write *write);
