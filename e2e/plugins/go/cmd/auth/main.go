// An auth method with users and passwords.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/helper/tokenutil"
	"github.com/hashicorp/vault/sdk/logical"
	"github.com/hashicorp/vault/sdk/plugin"
)

type user struct {
	tokenutil.TokenParams
	Password string
}

type callbacks = map[logical.Operation]framework.OperationFunc

func main() {
	if err := plugin.ServeMultiplex(&plugin.ServeOpts{BackendFactoryFunc: factory}); err != nil {
		log.Fatal(err)
	}
}

func fields() map[string]*framework.FieldSchema {
	return map[string]*framework.FieldSchema{"name": {Type: framework.TypeString}, "password": {Type: framework.TypeString}}
}

func factory(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	userFields := fields()
	tokenutil.AddTokenFields(userFields)
	backend := &framework.Backend{
		Help:         "An auth method for tests.",
		BackendType:  logical.TypeCredential,
		PathsSpecial: &logical.Paths{Unauthenticated: []string{"login"}},
		AuthRenew:    renew,
		Paths: []*framework.Path{
			{Pattern: "users/" + framework.GenericNameRegex("name"), Fields: userFields, Callbacks: callbacks{logical.UpdateOperation: write, logical.DeleteOperation: remove}},
			{Pattern: "login", Fields: fields(), Callbacks: callbacks{logical.UpdateOperation: login, logical.ResolveRoleOperation: role}},
			{Pattern: "certificates", Callbacks: callbacks{logical.ReadOperation: certificates}},
		},
	}
	return backend, backend.Setup(ctx, config)
}

func write(ctx context.Context, req *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	written := user{Password: data.Get("password").(string)}
	if err := written.ParseTokenFields(req, data); err != nil {
		return logical.ErrorResponse(err.Error()), nil
	}
	entry, err := logical.StorageEntryJSON(req.Path, written)
	if err != nil {
		return nil, err
	}
	return nil, req.Storage.Put(ctx, entry)
}

func remove(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return nil, req.Storage.Delete(ctx, req.Path)
}

func find(ctx context.Context, req *logical.Request, name string) (*user, error) {
	entry, err := req.Storage.Get(ctx, "users/"+name)
	if entry == nil {
		return nil, err
	}
	found := &user{}
	return found, entry.DecodeJSON(found)
}

func role(_ context.Context, _ *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	return logical.ResolveRoleResponse(data.Get("name").(string))
}

func login(ctx context.Context, req *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	name := data.Get("name").(string)
	found, err := find(ctx, req, name)
	if err != nil {
		return nil, err
	}
	if found == nil || found.Password != data.Get("password") {
		return logical.ErrorResponse("wrong name or password"), logical.ErrInvalidCredentials
	}
	auth := &logical.Auth{
		DisplayName:  name,
		Metadata:     map[string]string{"name": name},
		InternalData: map[string]any{"user": name},
		Alias:        &logical.Alias{Name: name, Metadata: map[string]string{"team": "blue"}},
		GroupAliases: []*logical.Alias{{Name: "staff"}},
	}
	found.PopulateTokenAuth(auth)
	return &logical.Response{Auth: auth}, nil
}

func renew(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	found, err := find(ctx, req, req.Auth.InternalData["user"].(string))
	if err != nil {
		return nil, err
	}
	renewals, _ := req.Auth.InternalData["renewals"].(string)
	if found == nil || found.Password == "" {
		return logical.ErrorResponse("the user %s of alias %s cannot log in, after renewals: %s", req.Auth.Metadata["name"], req.Auth.Alias.Name, renewals), nil
	}
	req.Auth.InternalData["renewals"] = renewals + "+"
	req.Auth.TTL, req.Auth.MaxTTL, req.Auth.Period = found.TokenTTL, found.TokenMaxTTL, found.TokenPeriod
	return &logical.Response{Auth: req.Auth}, nil
}

func certificates(_ context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	names := []string{}
	if state := req.Connection.ConnState; state != nil {
		for _, certificate := range state.PeerCertificates {
			names = append(names, certificate.Subject.CommonName)
		}
	}
	return &logical.Response{Data: map[string]any{"names": names}}, nil
}
