// Calls the Vault clients of External Secrets Operator and cert-manager once, for resources in the cluster of KUBECONFIG.
// It stands in for their reconcilers, and prints the data of the resulting Secret as JSON.
//
//	clients COMMAND NAMESPACE NAME
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/yaml"
)

type secretData = map[string][]byte

var (
	ctx       = context.Background()
	kube      = must(client.New(must(config.GetConfig()), client.Options{}))
	namespace = os.Args[2]
)

func main() {
	commands := map[string]func(string) secretData{"pull": pull, "push": push, "delete": deletePushed, "issue": issue}
	check(json.NewEncoder(os.Stdout).Encode(commands[os.Args[1]](os.Args[3])))
}

// The test's CRDs have no schema, so unknown fields are rejected here.
func get[T any](version schema.GroupVersion, kind, name string) *T {
	var found unstructured.Unstructured
	found.SetGroupVersionKind(version.WithKind(kind))
	check(kube.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &found))
	var resource T
	check(yaml.UnmarshalStrict(must(found.MarshalJSON()), &resource))
	return &resource
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
