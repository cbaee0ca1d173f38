/* A node may read the Secret with its renewal token, but no other Secret of that name. */
#include "common/api/renewal_token.h"
#include "tests/unit/controller-manager/scenario.h"
#include "tests/unit/suite.h"

#define SECRETS  "v1/secrets"
#define ROLES    "rbac.authorization.k8s.io/v1/roles"
#define BINDINGS "rbac.authorization.k8s.io/v1/rolebindings"

/* The key of the node's Secret, Role and RoleBinding. The caller frees it. */
static char *token_key(struct cluster *c, const char *node)
{
    char id[RENEWAL_TOKEN_ID_SIZE];
    cleanup_free char *uid = field_of(c, NODES, node, "metadata.uid");
    return mem_printf("kube-system/bootstrap-token-%s", renewal_token_id(uid, id));
}

static const char *const other_owners[] = {
    "", /* as a token for joining has */
    "{'apiVersion':'v1','kind':'Node','name':'one','uid':'of-a-former-node','controller':true}",
};

START_TEST(a_secret_of_another_owner_is_neither_shared_nor_replaced)
{
    struct cluster *c = cluster_new();
    add(c, NODES, "one", "{'kind':'Node'}");
    add(c, NODES, "two", "{'kind':'Node'}");
    cleanup_free char *taken = token_key(c, "one"), *unused = token_key(c, "two");
    add(c, SECRETS, taken, "{'metadata':{'ownerReferences':[%s]},'data':{'token-secret':'eA=='}}",
        other_owners[_i]);
    cluster_start(c, "node-renewal-token-controller", NULL);
    ASSERT_SETTLES(c, {BINDINGS, unused, KEPT}, {ROLES, taken, GONE}, {BINDINGS, taken, GONE},
                   {SECRETS, taken, "data.token-secret", "eA=="});
    request_deletion(c, SECRETS, taken, "Background");
    ASSERT_SETTLES(
        c, {SECRETS, taken, KEPT}, {ROLES, taken, KEPT},
        {BINDINGS, taken, "subjects", "[{\"kind\":\"User\",\"name\":\"system:node:one\"}]"});
    cluster_free(c);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("renewal tokens");
    TCase *t = tcase_create("all");
    tcase_set_timeout(t, 120);
    tcase_add_loop_test(t, a_secret_of_another_owner_is_neither_shared_nor_replaced, 0,
                        ARRAY_LEN(other_owners));
    suite_add_tcase(s, t);
    return suite_run(s);
}
