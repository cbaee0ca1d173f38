/* Keeps an inventory from one scheduling cycle to the next. It is indexed again only when
 * ResourceSlices may have changed; otherwise only the claims that changed are applied. Only the
 * scheduling thread uses it. */
#pragma once
#include "scheduler/devices/inventory.h"

struct device_stock;
struct device_stock *device_stock_new(struct informer *slices, struct informer *claims);
void device_stock_free(struct device_stock *stock); /* NULL is fine */
/* The free devices now, valid until the next call. assumed: UID of a claim -> the AllocationResult
 * that is being written for it. */
struct inventory *device_stock_update(struct device_stock *stock, const struct strmap *assumed);
