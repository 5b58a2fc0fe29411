/** A cluster without `cluster_name` reports a generated name, as Vault does, which means nothing to a user. */
export const clusterName = (name: string | undefined): string =>
  !name || /^vault-cluster-[0-9a-f]{8}$/.test(name) ? 'Coffer' : name;
