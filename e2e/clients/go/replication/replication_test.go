// Package replication follows a switchover. VAULT_ADDR names a DR primary, and SECONDARY_ADDR its secondary "b".
package replication

import (
	"os"
	"reflect"
	"testing"

	vault "github.com/hashicorp/vault/api"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func clientOf(t *testing.T, variable string) *vault.Client {
	t.Helper()
	config := vault.DefaultConfig()
	config.Address, config.ReadYourWrites = os.Getenv(variable), true
	client, err := vault.NewClient(config)
	check(t, err)
	return client
}

func statusOf(t *testing.T, client *vault.Client) *vault.ReplicationStatusGenericResponse {
	t.Helper()
	status, err := client.Sys().ReplicationDRStatusWithContext(t.Context())
	check(t, err)
	both, err := client.Sys().ReplicationStatus()
	check(t, err)
	health, err := client.Sys().Health()
	check(t, err)
	if both.DR.Mode != status.Mode || health.ReplicationDRMode != status.Mode || both.Performance.Mode != "disabled" {
		t.Fatalf("status: %+v, of both kinds: %+v, health: %+v", status, both, health)
	}
	return status
}

func TestStatusDecodes(t *testing.T) {
	primary, secondary := statusOf(t, clientOf(t, "VAULT_ADDR")), statusOf(t, clientOf(t, "SECONDARY_ADDR"))
	if primary.Mode != "primary" || primary.State != "running" || primary.LastWAL == 0 || primary.LastDRWAL == 0 ||
		!reflect.DeepEqual(primary.KnownSecondaries, []string{"b"}) || primary.Secondaries[0].NodeID != "b" {
		t.Fatalf("primary: %+v", primary)
	}
	if secondary.Mode != "secondary" || secondary.SecondaryID != "b" || secondary.LastRemoteWAL == 0 ||
		secondary.ClusterID != primary.ClusterID || secondary.Primaries[0].APIAddr != os.Getenv("VAULT_ADDR") {
		t.Fatalf("secondary: %+v", secondary)
	}
}

// The client keeps sending the index of the former primary, whose log is longer.
func TestReadsItsWritesAfterSwitchover(t *testing.T) {
	client := clientOf(t, "VAULT_ADDR")
	writeAndRead := func(value string) {
		_, err := client.Logical().Write("kv/value", map[string]any{"value": value})
		check(t, err)
		secret, err := client.Logical().Read("kv/value")
		check(t, err)
		if secret.Data["value"] != value {
			t.Fatalf("read %v after writing %s", secret.Data, value)
		}
	}
	for range 60 {
		writeAndRead("before")
	}
	_, err := client.Logical().Write("sys/replication/dr/primary/demote", nil)
	check(t, err)
	check(t, client.SetAddress(os.Getenv("SECONDARY_ADDR")))
	_, err = client.Logical().Write("sys/replication/dr/secondary/promote", nil)
	check(t, err)
	writeAndRead("after")
}
