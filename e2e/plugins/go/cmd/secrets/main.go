// A secrets engine that uses each part of the plugin protocol, and fails on request.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/helper/pluginutil"
	"github.com/hashicorp/vault/sdk/helper/wrapping"
	"github.com/hashicorp/vault/sdk/logical"
	"github.com/hashicorp/vault/sdk/plugin"
)

var (
	version = flag.String("version", "", "the version that the plugin reports")
	single  = flag.Bool("single", false, "serve one mount per process")
	journal = flag.String("journal", "", "a file that gets one line for each run of the effect handler")
)

type data = map[string]any

type engine struct {
	*framework.Backend
	config      *logical.BackendConfig
	initialized bool
}

func main() {
	flag.Parse()
	serve := plugin.ServeMultiplex
	if *single {
		serve = plugin.Serve
	}
	if err := serve(&plugin.ServeOpts{BackendFactoryFunc: factory}); err != nil {
		log.Fatal(err)
	}
}

func factory(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	if config.Config["fail"] == "setup" {
		return nil, errors.New("the mount options are wrong")
	}
	e := &engine{config: config}
	e.Backend = &framework.Backend{
		Help:           "A secrets engine for tests.",
		BackendType:    logical.TypeLogical,
		RunningVersion: *version,
		PathsSpecial: &logical.Paths{
			Root:            []string{"admin/*", "exact"},
			Unauthenticated: []string{"public/*", "open/+/door"},
		},
		InitializeFunc: func(context.Context, *logical.InitializationRequest) error {
			e.initialized = true
			return nil
		},
		PeriodicFunc: func(ctx context.Context, req *logical.Request) error {
			return put(ctx, req.Storage, "periodic", data{"path": req.Path})
		},
		Secrets: []*framework.Secret{{Type: "pass", Renew: renew, Revoke: revoke}},
		Paths: []*framework.Path{
			{
				Pattern:             "items/" + framework.MatchAllRegex("name"),
				HelpSynopsis:        "Stores an item.",
				HelpDescription:     "Any fields are stored.",
				Fields:              map[string]*framework.FieldSchema{"name": {Type: framework.TypeString, Description: "Its name."}},
				ExistenceCheck:      exists,
				TakesArbitraryInput: true,
				Callbacks: map[logical.Operation]framework.OperationFunc{
					logical.CreateOperation: e.write, logical.UpdateOperation: e.write, logical.PatchOperation: echo,
					logical.ReadOperation: read, logical.DeleteOperation: remove, logical.ListOperation: list,
				},
			},
			path("public/fail/(?P<name>.+)", fail),
			path("(echo|admin/.*|exact.*|public/.*|open/.*)", echo),
			path("about", e.about),
			path("process", process),
			path("system", e.system),
			path("pass", e.pass),
			path("periodic", read),
			path("wrap", e.wrap),
			path("identity", e.identity),
			path("fail/(?P<name>.+)", fail),
			path("respond/(?P<name>.+)", respond),
			path("effect/(?P<name>.+)", effect),
			path("background", background),
		},
	}
	return e, e.Setup(ctx, config)
}

func path(pattern string, handler framework.OperationFunc) *framework.Path {
	return &framework.Path{
		Pattern:             pattern,
		TakesArbitraryInput: true,
		Fields:              map[string]*framework.FieldSchema{"name": {Type: framework.TypeString}},
		Callbacks:           map[logical.Operation]framework.OperationFunc{logical.ReadOperation: handler, logical.UpdateOperation: handler},
	}
}

func exists(ctx context.Context, req *logical.Request, _ *framework.FieldData) (bool, error) {
	entry, err := req.Storage.Get(ctx, req.Path)
	return entry != nil, err
}

func put(ctx context.Context, storage logical.Storage, key string, value data) error {
	entry, err := logical.StorageEntryJSON(key, value)
	if err != nil {
		return err
	}
	return storage.Put(ctx, entry)
}

func (e *engine) write(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	if err := put(ctx, req.Storage, req.Path, req.Data); err != nil {
		return nil, err
	}
	err := logical.SendEvent(ctx, e, "test/write", "path", req.Path, "data_path", req.Path, "modified", "true", "color", "red")
	return &logical.Response{Data: data{"operation": req.Operation}}, err
}

func read(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	entry, err := req.Storage.Get(ctx, req.Path)
	if entry == nil {
		return nil, err
	}
	response := &logical.Response{}
	return response, entry.DecodeJSON(&response.Data)
}

func remove(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return nil, req.Storage.Delete(ctx, req.Path)
}

func list(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	keys, err := req.Storage.List(ctx, req.Path)
	sort.Strings(keys)
	return logical.ListResponse(keys), err
}

func echo(_ context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return &logical.Response{Data: data{
		"operation": req.Operation, "path": req.Path, "data": req.Data, "display_name": req.DisplayName,
		"mount_point": req.MountPoint, "mount_type": req.MountType,
		"has_entity": req.EntityID != "", "address": req.Connection.RemoteAddr, "header": req.Headers["X-Test"],
	}}, nil
}

func (e *engine) about(context.Context, *logical.Request, *framework.FieldData) (*logical.Response, error) {
	return &logical.Response{Data: data{
		"version": *version, "config": e.config.Config, "initialized": e.initialized,
		"color": os.Getenv("COLOR"), "has_uuid": e.config.BackendUUID != "",
	}}, nil
}

func process(_ context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	return &logical.Response{Data: data{
		"pid": os.Getpid(), "environment": os.Environ(), "client_token": req.ClientToken, "headers": req.Headers,
	}}, nil
}

func (e *engine) system(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	view := e.System()
	result := data{
		"default_ttl": view.DefaultLeaseTTL().Seconds(), "max_ttl": view.MaxLeaseTTL().Seconds(),
		"tainted": view.Tainted(), "local": view.LocalMount(), "caching_disabled": view.CachingDisabled(),
	}
	cluster, err := view.ClusterID(ctx)
	result["has_cluster_id"] = err == nil && cluster != ""
	password, err := view.GeneratePasswordFromPolicy(ctx, "letters")
	result["password"], result["password_failed"] = password, err != nil
	if req.EntityID != "" {
		entity, err := view.EntityInfo(req.EntityID)
		if err != nil {
			return nil, err
		}
		alias := entity.Aliases[0]
		result["alias"] = data{"name": alias.Name, "mount_type": alias.MountType, "metadata": alias.Metadata}
		groups, err := view.GroupsForEntity(req.EntityID)
		if err != nil {
			return nil, err
		}
		for _, group := range groups {
			result["group"] = group.Name
		}
	}
	return &logical.Response{Data: result}, nil
}

func (e *engine) wrap(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	info, err := e.System().ResponseWrapData(ctx, req.Data, time.Minute, false)
	if err != nil {
		return nil, err
	}
	return &logical.Response{Data: data{"token": info.Token, "ttl": info.TTL.Seconds()}}, nil
}

func (e *engine) identity(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	audience, _ := req.Data["audience"].(string)
	ttl, _ := time.ParseDuration(fmt.Sprint(req.Data["ttl"]))
	issued, err := e.System().GenerateIdentityToken(ctx, &pluginutil.IdentityTokenRequest{Audience: audience, TTL: ttl})
	if err != nil {
		return nil, err
	}
	return &logical.Response{Data: data{"token": issued.Token.Token(), "ttl": issued.TTL.Seconds()}}, nil
}

func (e *engine) pass(_ context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	response := e.Secret("pass").Response(data{"pass": "open"}, data{"holder": req.Data["holder"]})
	response.Secret.TTL, response.Secret.MaxTTL = time.Minute, time.Hour
	return response, nil
}

func renew(_ context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	if req.Secret.InternalData["holder"] == "banned" {
		return logical.ErrorResponse("this holder cannot renew"), nil
	}
	count, _ := req.Secret.InternalData["renewals"].(string)
	req.Secret.InternalData["renewals"] = count + "+"
	req.Secret.TTL, req.Secret.MaxTTL = 2*time.Minute, time.Hour
	return &logical.Response{Secret: req.Secret}, nil
}

func revoke(ctx context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	internal := req.Secret.InternalData
	return nil, put(ctx, req.Storage, fmt.Sprint("items/revoked-", internal["holder"]), data{"internal": internal, "data": req.Data, "path": req.Path})
}

func fail(ctx context.Context, req *logical.Request, fields *framework.FieldData) (*logical.Response, error) {
	switch fields.Get("name") {
	case "response":
		return logical.ErrorResponse("no such color"), nil
	case "invalid":
		return logical.ErrorResponse("no such color"), logical.ErrInvalidRequest
	case "only-invalid":
		return nil, logical.ErrInvalidRequest
	case "denied":
		return nil, logical.ErrPermissionDenied
	case "denied-response":
		return logical.ErrorResponse("not for you"), logical.ErrPermissionDenied
	case "coded":
		return nil, logical.CodedError(409, "it exists already")
	case "both":
		return logical.ErrorResponse("no such color"), errors.New("the printer is on fire")
	case "with-data":
		return logical.ErrorResponseWithData(data{"color": "red"}, "no such color"), nil
	case "rate":
		return nil, logical.ErrRateLimitQuotaExceeded
	case "key":
		return nil, put(ctx, req.Storage, "../outside", data{})
	case "panic":
		panic("the handler panicked")
	case "hang":
		select {}
	}
	return nil, errors.New("the printer is on fire")
}

func respond(_ context.Context, req *logical.Request, fields *framework.FieldData) (*logical.Response, error) {
	switch fields.Get("name") {
	case "empty":
		return &logical.Response{}, nil
	case "warning":
		return &logical.Response{Warnings: []string{"mind the gap"}}, nil
	case "raw":
		return &logical.Response{Data: data{logical.HTTPStatusCode: 201, logical.HTTPContentType: "text/plain", logical.HTTPRawBody: []byte("plain text")}}, nil
	case "no-content":
		return &logical.Response{Data: data{logical.HTTPStatusCode: 204}}, nil
	case "status":
		return logical.RespondWithStatusCode(&logical.Response{Data: data{"color": "red"}}, req, 404)
	case "redirect":
		return &logical.Response{Redirect: "/v1/sys/health"}, nil
	case "header":
		return &logical.Response{Data: data{"color": "red"}, Headers: map[string][]string{"X-Test": {"shown"}, "X-Other": {"hidden"}}}, nil
	case "wrapped":
		return &logical.Response{Data: data{"color": "red"}, WrapInfo: &wrapping.ResponseWrapInfo{TTL: time.Minute}}, nil
	case "large":
		return &logical.Response{Data: data{"text": strings.Repeat("x", 5<<20)}}, nil
	case "token":
		return &logical.Response{Auth: &logical.Auth{Policies: []string{"admin"}}}, nil
	}
	return nil, nil
}

// Acts outside of storage first, so that a second run of one request shows in the journal.
func effect(ctx context.Context, req *logical.Request, fields *framework.FieldData) (*logical.Response, error) {
	name := fields.Get("name").(string)
	file, err := os.OpenFile(*journal, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if _, err := fmt.Fprintln(file, name); err != nil {
		return nil, err
	}
	if delay, ok := req.Data["delay"].(string); ok {
		duration, _ := time.ParseDuration(delay)
		time.Sleep(duration)
	}
	return &logical.Response{Data: data{"name": name}}, put(context.WithoutCancel(ctx), req.Storage, "items/effects/"+name, data{"done": true})
}

// Keeps writing after its request has ended.
func background(_ context.Context, req *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	go func() {
		for count := 1; ; count++ {
			_ = put(context.Background(), req.Storage, "items/background", data{"count": count})
			time.Sleep(10 * time.Millisecond)
		}
	}()
	return nil, nil
}
