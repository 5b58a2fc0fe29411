export { ScheduleError, parseSchedule } from './schedule.ts';
export type { Schedule } from './schedule.ts';
export { describeRotation, hasMissedWindow, nextRotationMs, rotationOf } from './rotation.ts';
export type { Rotation } from './rotation.ts';
export { defineStaticPassword, nextChangeOf } from './static-password.ts';
export type { StaticPassword, StaticUser } from './static-password.ts';
