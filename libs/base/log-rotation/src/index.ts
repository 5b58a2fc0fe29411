export { Rotation, archivesOf, moveAside, withRotated } from './rotation.ts';
export type { RotationRules } from './rotation.ts';
