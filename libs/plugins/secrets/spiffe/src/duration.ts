import type { MountContext } from '@coffer/sdk';

/** A duration in a response. The Terraform provider decodes only strings. */
export const describeDuration = ({ system }: MountContext, seconds: number): string | number =>
  system.isLegacy?.('spiffe-durations') ? seconds : String(seconds);
