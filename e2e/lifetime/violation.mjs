import { Hopeless } from '../harness/program.mjs';

/** A broken guarantee. It ends any wait. */
export class Violation extends Hopeless {
  /** @param {string} rule a shortened sequence must break the same one @param {string} detail */
  constructor(rule, detail) {
    super(`${rule}: ${detail}`);
    this.rule = rule;
  }
}

/** @param {unknown} holds @param {string} rule @param {string} detail @throws Violation */
export function ensure(holds, rule, detail) {
  if (!holds) throw new Violation(rule, detail);
}
