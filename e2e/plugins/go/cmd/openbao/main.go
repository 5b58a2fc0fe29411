// A secrets engine built with OpenBao's SDK, which has paginated lists and optional transactions.
package main

import (
	"context"
	"log"

	"github.com/openbao/openbao/sdk/v2/framework"
	"github.com/openbao/openbao/sdk/v2/logical"
	"github.com/openbao/openbao/sdk/v2/plugin"
)

func main() {
	if err := plugin.ServeMultiplex(&plugin.ServeOpts{BackendFactoryFunc: factory}); err != nil {
		log.Fatal(err)
	}
}

func factory(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	backend := &framework.Backend{
		BackendType: logical.TypeLogical,
		Paths: []*framework.Path{{
			Pattern: "names/(?P<name>.*)",
			Fields: map[string]*framework.FieldSchema{
				"name": {Type: framework.TypeString}, "after": {Type: framework.TypeString}, "limit": {Type: framework.TypeInt},
			},
			Operations: map[logical.Operation]framework.OperationHandler{
				logical.UpdateOperation: &framework.PathOperation{Callback: write},
				logical.ListOperation:   &framework.PathOperation{Callback: list},
			},
		}},
	}
	return backend, backend.Setup(ctx, config)
}

func write(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return nil, logical.WithTransaction(ctx, req.Storage, func(storage logical.Storage) error {
		return storage.Put(ctx, &logical.StorageEntry{Key: req.Path, Value: []byte("x")})
	})
}

func list(ctx context.Context, req *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	keys, err := req.Storage.ListPage(ctx, req.Path, data.Get("after").(string), data.Get("limit").(int))
	return logical.ListResponse(keys), err
}
