import { TextBudget } from '@coffer/kernel';
import { DatabaseFailure } from './database-driver.ts';

/** Characters of all statements that are run for one user. They are read one by one, on the loop that serves all. */
const STATEMENTS_MAX = 100_000;

/** What the statements of a role may become: one may ask for a long name thousands of times. */
export const statementBudget = (): TextBudget =>
  new TextBudget(STATEMENTS_MAX, (reason) => new DatabaseFailure('settings', `statements: ${reason}`));
