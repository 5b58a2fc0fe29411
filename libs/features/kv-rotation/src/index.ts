export { lostRotationRecords } from './lost-writes.ts';
export { RotationService } from './rotation-service.ts';
export { secretRotations } from './rotations.part.ts';
