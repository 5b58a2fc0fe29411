export { RotationService } from './rotation-service.ts';
export { secretRotations } from './rotations.part.ts';
export * from './secret-rotations.ts';
export * from './copy-finder.ts';
