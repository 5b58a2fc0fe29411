package main

import (
	"maps"

	esv1 "github.com/external-secrets/external-secrets/apis/externalsecrets/v1"
	"github.com/external-secrets/external-secrets/apis/externalsecrets/v1alpha1"
	"github.com/external-secrets/external-secrets/pkg/provider/vault"
	corev1 "k8s.io/api/core/v1"
)

func openStore(name string) esv1.SecretsClient {
	store := get[esv1.SecretStore](esv1.SchemeGroupVersion, "SecretStore", name)
	provider := vault.Provider{NewVaultClient: vault.NewVaultClient}
	must(provider.ValidateStore(store))
	secrets := must(provider.NewClient(ctx, store, kube, namespace))
	must(secrets.Validate())
	return secrets
}

func pull(name string) secretData {
	spec := get[esv1.ExternalSecret](esv1.SchemeGroupVersion, "ExternalSecret", name).Spec
	store := openStore(spec.SecretStoreRef.Name)
	data := secretData{}
	for _, source := range spec.DataFrom {
		if source.Extract != nil {
			maps.Copy(data, must(store.GetSecretMap(ctx, *source.Extract)))
		} else {
			maps.Copy(data, must(store.GetAllSecrets(ctx, *source.Find)))
		}
	}
	for _, entry := range spec.Data {
		data[entry.SecretKey] = must(store.GetSecret(ctx, entry.RemoteRef))
	}
	check(store.Close(ctx))
	return data
}

func push(name string) secretData {
	spec := get[v1alpha1.PushSecret](v1alpha1.SchemeGroupVersion, "PushSecret", name).Spec
	secret := get[corev1.Secret](corev1.SchemeGroupVersion, "Secret", spec.Selector.Secret.Name)
	store := openStore(spec.SecretStoreRefs[0].Name)
	for _, entry := range spec.Data {
		check(store.PushSecret(ctx, secret, entry))
	}
	check(store.Close(ctx))
	return secret.Data
}

func deletePushed(name string) secretData {
	spec := get[v1alpha1.PushSecret](v1alpha1.SchemeGroupVersion, "PushSecret", name).Spec
	store := openStore(spec.SecretStoreRefs[0].Name)
	for _, entry := range spec.Data {
		check(store.DeleteSecret(ctx, entry.Match.RemoteRef))
	}
	check(store.Close(ctx))
	return secretData{}
}
