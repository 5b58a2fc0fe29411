import type { Data } from '@coffer/api-types';
import { askData } from '../../api/ask.ts';
import type { CallOptions } from '../../api/call.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Capability } from '../../api/capabilities.ts';
import { unlessMissing } from '../admin/form-values.ts';
import { ROTATION_PATHS } from './paths.ts';

export type Rotation = Data<'GET sys/secrets/rotations/{path}'>;
export type FormerValue = Rotation['former_values'][number];

/** A status changes without a request, as when a rotation is due. */
export const REFRESH_MS = 15_000;

/** A KV version 2 secret that has a rotation, or may get one. */
export interface RotatedSecret {
  /** Its mount and name. */
  readonly path: string;
  /** The API path of its values. Undefined if the token does not see its mount. */
  readonly dataPath?: string | undefined;
  /** Undefined if the token does not see them. */
  readonly keys?: readonly string[] | undefined;
}

/** @returns undefined if the secret has no rotation @throws ApiError */
export const readRotation = (path: string, options: Pick<CallOptions, 'signal'> = {}): Promise<Rotation | undefined> =>
  unlessMissing(askData('GET sys/secrets/rotations/{path}', { path }, options));

/** What the token may do with a secret's rotation. */
export interface RotationAccess {
  readonly mayRead: boolean;
  readonly mayCreate: boolean;
  readonly mayUpdate: boolean;
  readonly mayUnset: boolean;
  readonly mayRotate: boolean;
  readonly mayRevoke: boolean;
  readonly mayDismiss: boolean;
}

/** Nothing is allowed while `isKnown` is false. @param secret undefined asks the server nothing */
export function useRotationAccess(secret: RotatedSecret | undefined): {
  readonly access: RotationAccess;
  readonly isKnown: boolean;
  readonly error: Error | null | undefined;
} {
  const { path = '', dataPath } = secret ?? {};
  const paths = secret ? Object.values(ROTATION_PATHS).map((folder) => folder + path) : [];
  const { may, known, error } = useCapabilities(dataPath === undefined ? paths : [...paths, dataPath]);
  const maySudo = (folder: string, capability: Capability): boolean =>
    may(folder + path, capability) && may(folder + path, 'sudo');
  const mayWriteSecret = dataPath !== undefined && may(dataPath, 'update');
  const access = {
    mayRead: may(ROTATION_PATHS.rotations + path, 'read'),
    mayCreate: mayWriteSecret && maySudo(ROTATION_PATHS.rotations, 'create'),
    mayUpdate: mayWriteSecret && maySudo(ROTATION_PATHS.rotations, 'update'),
    mayUnset: maySudo(ROTATION_PATHS.rotations, 'delete'),
    mayRotate: maySudo(ROTATION_PATHS.rotate, 'update'),
    mayRevoke: maySudo(ROTATION_PATHS.revokeFormer, 'update'),
    mayDismiss: maySudo(ROTATION_PATHS.dismissFormer, 'update'),
  };
  return { access, isKnown: known, error };
}
