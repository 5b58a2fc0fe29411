import { endingRecords } from '@coffer/browser-login';
import { Complaints } from '@coffer/outside-login';
import type { MountContext } from '@coffer/sdk';
import { Challenges } from './challenges.ts';

/** Challenges by which somebody has logged in. */
const used = endingRecords<true>('used/');
/** Invitations to make a passkey, with the handle of the user: a name may be given to somebody else. */
const enrolments = endingRecords<string>('enrolment/');

/** A mount of the method: what its paths share. */
export class PasskeyMount {
  readonly mount: MountContext;
  readonly challenges: Challenges;
  readonly complaints: Complaints;
  readonly used = used;
  readonly enrolments = enrolments;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.challenges = new Challenges(mount);
    this.complaints = new Complaints(mount);
  }

  async tidy(): Promise<void> {
    await used.tidy(this.mount);
    await enrolments.tidy(this.mount);
  }
}
