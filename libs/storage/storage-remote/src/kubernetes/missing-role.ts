import type { ObjectKind } from './kubernetes-client.ts';

const ACCOUNT = /User "system:serviceaccount:([a-z0-9-]+:[a-z0-9.-]+)"/;

const STORAGE = {
  name: 'coffer-storage',
  rights: '--verb=get,list,create,update,delete --resource=secrets,leases.coordination.k8s.io',
};
const REGISTRATION = {
  name: 'coffer-registration',
  rights: '--verb=get,patch,delete --resource=pods,statefulsets.apps',
};
const ROLES = {
  secrets: STORAGE,
  leases: STORAGE,
  pods: REGISTRATION,
  statefulsets: REGISTRATION,
} as const satisfies Readonly<Record<ObjectKind, object>>;

/** The commands that give a service account what it lacks. @param said what the API refused it with */
export function missingRole(said: string, namespace: string, kind: ObjectKind): string {
  const account = ACCOUNT.exec(said)?.[1] ?? `${namespace}:default`;
  const { name, rights } = ROLES[kind];
  return (
    `The service account needs a Role: kubectl create role ${name} -n ${namespace} ${rights} && ` +
    `kubectl create rolebinding ${name} -n ${namespace} --role=${name} --serviceaccount=${account}`
  );
}
