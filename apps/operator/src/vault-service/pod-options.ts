import type { V1Container, V1ObjectMeta, V1PodSpec } from '@kubernetes/client-node';
import { PlanError } from './plan.ts';
import type { PodOptions } from './vault-service.ts';

interface Template {
  readonly metadata: V1ObjectMeta;
  readonly spec: V1PodSpec;
}

/** By name, so that no other field reaches a pod even if the schema lets it through. */
const POD_FIELDS = [
  'serviceAccountName',
  'automountServiceAccountToken',
  'imagePullSecrets',
  'tolerations',
  'nodeSelector',
  'topologySpreadConstraints',
  'priorityClassName',
] as const;

/**
 * Adds `spec.pod` to the operator's pod template. Without options the template stays the same, so no pod restarts.
 *
 * @throws PlanError for a label, annotation or variable that the operator sets
 */
export function withPodOptions(pod: PodOptions, { metadata, spec }: Template): Template {
  const merged = (field: 'labels' | 'annotations'): Record<string, string> => {
    rejectReserved(field, Object.keys(pod[field] ?? {}), Object.keys(metadata[field] ?? {}));
    return { ...pod[field], ...metadata[field] };
  };
  return {
    metadata: { ...metadata, labels: merged('labels'), annotations: merged('annotations') },
    spec: {
      ...spec,
      ...pick(pod, POD_FIELDS),
      affinity: { ...spec.affinity, ...pod.affinity },
      containers: spec.containers.map((container) => withContainerOptions(pod, container)),
    },
  };
}

function withContainerOptions(pod: PodOptions, container: V1Container): V1Container {
  const names = ({ env = [] }: Pick<V1Container, 'env'>): string[] => env.map(({ name }) => name);
  rejectReserved('env', names(pod), names(container));
  const env = [...(container.env ?? []), ...(pod.env ?? [])];
  return { ...container, ...pick(pod, ['imagePullPolicy', 'envFrom']), env };
}

const pick = <K extends keyof PodOptions>(pod: PodOptions, fields: readonly K[]): Pick<PodOptions, K> =>
  Object.fromEntries(fields.filter((field) => field in pod).map((field) => [field, pod[field]])) as Pick<PodOptions, K>;

function rejectReserved(field: string, given: readonly string[], reserved: readonly string[]): void {
  const name = given.find((one) => reserved.includes(one));
  if (name !== undefined)
    throw new PlanError('NameReserved', `spec.pod.${field}: the operator sets "${name}": remove it`);
}
