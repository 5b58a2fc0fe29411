// Serves Vault's Google Cloud secrets engine, unchanged, as an external plugin.
package main

import (
	"log"

	gcp "github.com/hashicorp/vault-plugin-secrets-gcp/plugin"
	"github.com/hashicorp/vault/sdk/plugin"
)

func main() {
	if err := plugin.ServeMultiplex(&plugin.ServeOpts{BackendFactoryFunc: gcp.Factory}); err != nil {
		log.Fatal(err)
	}
}
