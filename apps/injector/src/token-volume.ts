import type { V1Pod, V1VolumeMount } from '@kubernetes/client-node';
import { InjectionError } from './annotations.ts';
import type { Annotations } from './annotations.ts';

const OWN_FOLDER = '/var/run/secrets/vault.hashicorp.com/serviceaccount';

/** Where a pod has the token by which its agent logs in. */
export interface TokenVolume {
  readonly mount: V1VolumeMount;
  /** Within the volume. */
  readonly file: string;
}

/** @throws InjectionError for a pod without one */
export function tokenVolume({ spec }: V1Pod, annotations: Annotations): TokenVolume {
  const mounts = (spec?.containers ?? []).flatMap(({ volumeMounts = [] }) => volumeMounts);
  const wanted = annotations.text('agent-service-account-token-volume-name');
  if (wanted === '') {
    const usual = mounts.find(({ mountPath }) => mountPath.includes('serviceaccount'));
    if (!usual) throw new InjectionError('the pod has no service account token: enable automountServiceAccountToken');
    return { mount: { name: usual.name, mountPath: usual.mountPath, readOnly: true }, file: 'token' };
  }
  const volume = spec?.volumes?.find(({ name }) => name === wanted);
  const file = volume?.projected?.sources?.map(({ serviceAccountToken }) => serviceAccountToken?.path).find(Boolean);
  if (!file) throw annotations.refusal('agent-service-account-token-volume-name', 'a projected volume with a token');
  const mountPath = mounts.find(({ name }) => name === wanted)?.mountPath ?? OWN_FOLDER;
  return { mount: { name: wanted, mountPath, readOnly: true }, file };
}
