// Serves Vault's Redis database plugin, unchanged.
package main

import (
	"log"

	redis "github.com/hashicorp/vault-plugin-database-redis"
	"github.com/hashicorp/vault/sdk/database/dbplugin/v5"
)

func main() {
	database, err := redis.New()
	if err != nil {
		log.Fatal(err)
	}
	dbplugin.Serve(database.(dbplugin.Database))
}
