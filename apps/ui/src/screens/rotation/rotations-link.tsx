import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { ROTATION_PATHS } from './paths.ts';

/** Whether the token may list the rotations of the namespace. */
export function useMayListRotations(): boolean {
  const { may } = useCapabilities([ROTATION_PATHS.rotations]);
  return may(ROTATION_PATHS.rotations, 'list');
}

/** Leads to the list of rotations, if the token may see it. */
export function RotationsLink(): ReactElement | null {
  if (!useMayListRotations()) return null;
  return (
    <Link className="button" to="/rotations">
      Rotations
    </Link>
  );
}
