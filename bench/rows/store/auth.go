package main

import (
	"errors"
	"fmt"

	"../meter"
	etcd "go.etcd.io/etcd/client/v3"
)

// addTenant adds a user, a role and a prefix that have the same name.
func addTenant(name string) error {
	readWrite := etcd.PermissionType(etcd.PermReadWrite)
	return errors.Join(
		meter.Err(client.RoleAdd(ctx, name)),
		meter.Err(client.RoleGrantPermission(ctx, name, "/"+name+"/", "/"+name+"0", readWrite)),
		meter.Err(client.UserAddWithOptions(ctx, name, "", &etcd.UserAddOptions{NoPassword: true})),
		meter.Err(client.UserGrantRole(ctx, name, name)))
}

// auth leaves authentication on, so it must be the last group.
func auth() {
	meter.Must(client.UserAdd(ctx, "root", "root"))
	meter.Must(client.UserGrantRole(ctx, "root", "root"))
	meter.Must(client.UserAdd(ctx, "app", "app"))
	for _, n := range []int{100, 400} {
		meter.Row(fmt.Sprintf("auth-add-%d-tenants", n), n, func(i int) error {
			return addTenant(fmt.Sprintf("t%d-%d", n, i))
		})
	}
	meter.Prepare(100, func(i int) error {
		return meter.Err(client.UserGrantRole(ctx, "app", fmt.Sprint("t100-", i)))
	})
	meter.Must(client.AuthEnable(ctx))

	app := connect(0, "app")
	keyOf := func(tenant int, name any) string { return fmt.Sprintf("/t100-%d/%v", tenant%100, name) }
	meter.Row("auth-login", 8, func(int) error { return meter.Err(app.Authenticate(ctx, "app", "app")) })
	meter.Row("auth-put-100-roles", 1000, func(i int) error {
		return meter.Err(app.Put(ctx, keyOf(i, "a"), "v"))
	})
	meter.Row("auth-get-100-roles", 2000, func(i int) error { return meter.Err(app.Get(ctx, keyOf(i, "a"))) })
	meter.Row("auth-txn-100-roles", 100, hundred(app, func(i int) etcd.Op {
		return etcd.OpPut(keyOf(i, "a"), "v")
	}))
	meter.Row("auth-watch", 1000, func(i int) error { return watch(ctx, app, keyOf(i, i)) })
	meter.RowWithEvents("auth-put-watched", 500, 500, func(i int) error {
		return meter.Err(app.Put(ctx, keyOf(i, i), "v"))
	})

	root := connect(0, "root")
	meter.Row("auth-list-500-users", 200, func(int) error { return meter.Err(root.UserList(ctx)) })
	meter.Row("auth-get-role", 500, func(i int) error {
		return meter.Err(root.RoleGet(ctx, fmt.Sprint("t100-", i%100)))
	})
}
