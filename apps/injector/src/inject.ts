import { posix } from 'node:path';
import type { V1Container, V1Pod, V1PodSpec, V1VolumeMount } from '@kubernetes/client-node';
import { agentContainer } from './agent-container.ts';
import type { AgentPlan } from './agent-config.ts';
import { Annotations, InjectionError } from './annotations.ts';
import type { Texts } from './annotations.ts';
import type { PatchOperation } from './json-patch.ts';
import { secretFiles } from './secret-files.ts';
import { tokenVolume } from './token-volume.ts';
import { configVolumes, extraVolumes, homeVolume, sharedVolumes } from './volumes.ts';

const STATUS = 'vault.hashicorp.com/agent-inject-status';
/** Characters of JSON that mounts add to all containers: an object of Kubernetes has 1.5 MB at most. */
const MOUNTS_LENGTH_MAX = 1_500_000;
const SYSTEM_NAMESPACES = ['kube-system', 'kube-public'];

/** What the injector does with all pods. */
export interface InjectorSettings {
  /** By names of annotations. */
  readonly defaults: Texts;
  /** Authorities of the server; '' for none. */
  readonly caPem: string;
  /**
   * Agents that stay are init containers that are started again and again (Kubernetes 1.29): they are there before
   * other containers, and end after them.
   */
  readonly nativeSideCars: boolean;
}

export interface Injection {
  /** What has to change so that the pod gets its secrets. Undefined if it asks for none, or has its agent already. */
  readonly patch?: readonly PatchOperation[];
  /** Annotations that change nothing, though the pod wants an agent, or seems to. */
  readonly unheeded: readonly string[];
}

/** @throws InjectionError */
export function injection(pod: V1Pod, namespace: string, settings: InjectorSettings): Injection {
  const annotations = new Annotations(pod.metadata?.annotations ?? {}, settings.defaults);
  if (!annotations.has('agent-inject')) return { unheeded: annotations.unheeded() };
  const hasAgent = annotations.text('agent-inject-status') === 'injected';
  const hasBegun = pod.status?.phase !== undefined && pod.status.phase !== 'Pending';
  if (!annotations.truth('agent-inject') || hasAgent || hasBegun) return { unheeded: [] };
  const patch = patchFor(pod, namespace, annotations, settings);
  return { patch, unheeded: annotations.unheeded() };
}

/** @throws InjectionError */
function patchFor(
  pod: V1Pod,
  namespace: string,
  annotations: Annotations,
  settings: InjectorSettings,
): readonly PatchOperation[] {
  if (SYSTEM_NAMESPACES.includes(namespace)) throw new InjectionError(`no agent is injected into ${namespace}`);
  if (!pod.spec) throw new InjectionError('expected a pod with a spec');
  annotations.check();
  const token = tokenVolume(pod, annotations);
  const stays = !annotations.truth('agent-pre-populate-only');
  const isFilledFirst = !annotations.has('agent-pre-populate') || annotations.truth('agent-pre-populate');
  if (!stays && !isFilledFirst) throw annotations.refusal('agent-pre-populate', 'true with agent-pre-populate-only');
  const plan: AgentPlan = {
    annotations,
    files: secretFiles(annotations),
    tokenPath: posix.join(token.mount.mountPath, token.file),
    handsOn: isFilledFirst && stays,
  };
  checkLogin(annotations);
  const make = (kind: 'init' | 'side car') => agentContainer(kind, pod, plan, token.mount, settings.caPem);
  const agents = {
    init: isFilledFirst ? [make('init')] : [],
    sideCar: stays ? [make('side car')] : [],
  };
  const spec = withAgents(pod.spec, plan, agents, settings.nativeSideCars);
  return [
    ...(['volumes', 'containers', 'initContainers', 'shareProcessNamespace'] as const)
      .filter((member) => spec[member] !== undefined)
      .map((member) => ({ op: 'add', path: `/spec/${member}`, value: spec[member] })),
    { op: 'add', path: '/metadata/annotations', value: { ...pod.metadata?.annotations, [STATUS]: 'injected' } },
  ];
}

/** Found now, and not by an agent that never gets in. @throws InjectionError */
function checkLogin(annotations: Annotations): void {
  need(annotations, 'agent-image', 'the image of the agent');
  if (annotations.text('agent-configmap') !== '') return;
  const hasRole = annotations.text('role') !== '' || annotations.has('auth-config-role');
  if (annotations.text('auth-type') === 'kubernetes' && !hasRole)
    throw new InjectionError('vault.hashicorp.com/role: expected the role that the pod logs in with, got none');
  need(annotations, 'auth-type', 'the auth method that the pod logs in with');
  need(annotations, 'auth-path', 'the mount path of the auth method');
  need(annotations, 'service', 'the address of the server');
}

function need(annotations: Annotations, name: string, expected: string): void {
  if (annotations.text(name) === '') throw annotations.refusal(name, expected);
}

interface Agents {
  readonly init: readonly V1Container[];
  readonly sideCar: readonly V1Container[];
}

function withAgents(spec: V1PodSpec, plan: AgentPlan, { init, sideCar }: Agents, isNative: boolean): V1PodSpec {
  const { annotations } = plan;
  const shared = sharedVolumes(plan);
  const mounts = shared.map(({ mount }) => mount);
  const count = spec.containers.length + (spec.initContainers?.length ?? 0);
  if (JSON.stringify(mounts).length * count > MOUNTS_LENGTH_MAX)
    throw new InjectionError(
      `expected fewer secret directories, or fewer containers: ${String(mounts.length)} in each of ${String(count)} are too many`,
    );
  const chosen = annotations.has('agent-inject-containers')
    ? new Set(annotations.list('agent-inject-containers'))
    : undefined;
  const containers = spec.containers.map((one) => (chosen?.has(one.name) === false ? one : mounted(one, mounts)));
  const before = [...init, ...(isNative ? sideCar.map((one) => ({ ...one, restartPolicy: 'Always' })) : [])];
  const others = (spec.initContainers ?? []).map((one) => (before.length > 0 ? mounted(one, mounts) : one));
  const homes = [
    ...(init.length > 0 ? [homeVolume('home-init')] : []),
    ...(sideCar.length > 0 ? [homeVolume('home-sidecar')] : []),
  ];
  const added = [...homes, ...shared, ...extraVolumes(annotations), ...configVolumes(plan)].map(({ volume }) => volume);
  return {
    containers: isNative ? containers : [...containers, ...sideCar],
    initContainers: annotations.truth('agent-init-first') ? [...before, ...others] : [...others, ...before],
    volumes: [...(spec.volumes ?? []), ...added],
    ...(annotations.has('agent-share-process-namespace') && {
      shareProcessNamespace: isShared(spec, annotations),
    }),
  };
}

/** The pod itself may have its reasons to keep its containers apart. @throws InjectionError */
function isShared(spec: V1PodSpec, annotations: Annotations): boolean {
  const wanted = annotations.truth('agent-share-process-namespace');
  if (wanted && spec.shareProcessNamespace === false)
    throw annotations.refusal('agent-share-process-namespace', 'false, to match shareProcessNamespace of the pod');
  return wanted;
}

const mounted = (container: V1Container, mounts: readonly V1VolumeMount[]): V1Container => ({
  ...container,
  volumeMounts: [...(container.volumeMounts ?? []), ...mounts],
});
