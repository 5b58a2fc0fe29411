import type { V1Pod } from '@kubernetes/client-node';
import type { Log } from '@coffer/kernel';
import { InjectionError } from './annotations.ts';
import { injection } from './inject.ts';
import type { InjectorSettings } from './inject.ts';

/** What the API server asks before it stores a pod (`admission.k8s.io`, v1 and v1beta1 alike). */
interface AdmissionReview {
  readonly apiVersion: string;
  readonly kind: 'AdmissionReview';
  readonly request: { readonly uid: string; readonly namespace?: string; readonly object: V1Pod };
}

/** The answer that Kubernetes wants, whatever it is. */
export interface AdmissionAnswer {
  readonly apiVersion: string;
  readonly kind: 'AdmissionReview';
  readonly response: {
    readonly uid: string;
    readonly allowed: boolean;
    readonly patchType?: 'JSONPatch';
    /** JSON in base64. */
    readonly patch?: string;
    readonly status?: { readonly message: string };
    /** `kubectl` prints them. */
    readonly warnings?: readonly string[];
  };
}

/** The API server drops what goes beyond 4,096 characters. */
const WARNINGS_MAX = 10;

/** @returns undefined for what is no review */
export function readReview(text: string): AdmissionReview | undefined {
  try {
    const review = JSON.parse(text) as Partial<AdmissionReview> | null;
    const { uid, object } = review?.request ?? {};
    return typeof uid === 'string' && typeof object === 'object' && typeof review?.apiVersion === 'string'
      ? (review as AdmissionReview)
      : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Lets a pod in, with an agent where it asks for one; keeps out one that asks for what cannot be. */
export function judge(
  { apiVersion, kind, request }: AdmissionReview,
  settings: InjectorSettings,
  log: Log,
): AdmissionAnswer {
  const { uid, object, namespace = object.metadata?.namespace ?? 'default' } = request;
  const pod = object.metadata?.name ?? object.metadata?.generateName;
  try {
    const { patch, unheeded } = injection(object, namespace, settings);
    const warnings = unheeded.slice(0, WARNINGS_MAX).map((name) => `${name.slice(0, 200)} has no effect on this pod`);
    const allowed = { uid, allowed: true, ...(warnings.length > 0 && { warnings }) };
    if (!patch) return { apiVersion, kind, response: allowed };
    log.info('injecting an agent into a pod', { namespace, pod });
    const encoded = Buffer.from(JSON.stringify(patch)).toString('base64');
    return { apiVersion, kind, response: { ...allowed, patchType: 'JSONPatch', patch: encoded } };
  } catch (error) {
    if (!(error instanceof InjectionError)) throw error;
    log.warn('rejected a pod', { namespace, pod, error });
    return { apiVersion, kind, response: { uid, allowed: false, status: { message: error.message } } };
  }
}
