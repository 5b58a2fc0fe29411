import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../../api/capabilities.ts';
import { keepsVersions, useMounts } from '../../../api/mounts.ts';
import { KV_SETTINGS, tuningOf } from '../../../engines/layouts/mount-tuning.ts';
import type { ObjectKind } from '../../../engines/layouts/object-kind.ts';

/** One group of settings: an object at `mount + kind.path`. */
export interface Editable {
  readonly mount: string;
  readonly kind: ObjectKind;
  readonly mayEdit: boolean;
}

/** The settings of a mount that the token may read; undefined until that is known. */
export function useSettings(mount: string): readonly Editable[] | undefined {
  const { data: mounts = [], isPending } = useMounts();
  const { may, known } = useCapabilities([`sys/${mount}tune`, `sys/mounts/${mount}tune`, `${mount}config`]);
  if (!known || isPending) return undefined;
  const prefix = mount.startsWith('auth/') && may(`sys/${mount}tune`, 'sudo') ? '' : 'mounts/';
  const isVersioned = mounts.some((each) => each.path === mount && keepsVersions(each));
  return [{ mount: 'sys/', kind: tuningOf(mount, prefix) }, ...(isVersioned ? [{ mount, kind: KV_SETTINGS }] : [])]
    .filter((each) => may(each.mount + each.kind.path, 'read'))
    .map((each) => ({ ...each, mayEdit: may(each.mount + each.kind.path, 'update') }));
}

/** Leads to the settings of a mount, if the token may read any. */
export function SettingsLink({ mount }: { readonly mount: string }): ReactElement | null {
  if (!useSettings(mount)?.length) return null;
  return (
    <Link className="button" to="/settings/$" params={{ _splat: mount }}>
      Settings
    </Link>
  );
}
