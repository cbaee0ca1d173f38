static const struct resource_column columns_baton[] = {COL_NAME, COL("Runner", "Who carries it."), COL_END};

static void row_baton(const cJSON *baton, cJSON *cells)
{
    cell_name(cells, baton);
    cell_str(cells, json_str(baton, "spec.runner"));
}

static cJSON *confine_to_runner(const struct resource *r, cJSON *asked, const cJSON *old)
{
    (void)r;
    cJSON *baton = json_dup(old);
    copy_field(baton, asked, "spec.runner");
    cJSON_Delete(asked);
    return baton;
}

static struct resource resource_batons = {
    .group = "coordination.k8s.io",
    .version = "v1",
    .kind = "Baton",
    .plural = "batons",
    .singular = "baton",
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES({"handover", .verbs = VERBS_PART, .confine = confine_to_runner}, SUB_STATUS),
    .storage_prefix = "batons",
    .columns = columns_baton,
    .row = row_baton,
    .has_status = true,
};
