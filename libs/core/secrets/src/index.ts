export { EXPIRY_INDEXED_RECORD } from './expiry/expiry-monitor.ts';
export * from './recover.path.ts';
export { lostRotationRecords } from './rotation/lost-writes.ts';
export { RotationService } from './rotation/rotation-service.ts';
export { secretRotations } from './rotation/rotations.part.ts';
export * from './secrets-service.ts';
export * from './secrets.part.ts';
