// Serves Vault's KV engine, unchanged, as an external plugin.
package main

import (
	"flag"
	"log"

	kv "github.com/hashicorp/vault-plugin-secrets-kv"
	"github.com/hashicorp/vault/sdk/plugin"
)

func main() {
	// Vault takes the mount option "version" only for its built-in engine.
	versioned := flag.Bool("versioned", false, "serve version 2")
	flag.Parse()
	factory := kv.Factory
	if *versioned {
		factory = kv.VersionedKVFactory
	}
	if err := plugin.ServeMultiplex(&plugin.ServeOpts{BackendFactoryFunc: factory}); err != nil {
		log.Fatal(err)
	}
}
