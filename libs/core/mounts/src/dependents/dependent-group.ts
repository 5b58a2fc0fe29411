import type { Consequence, Dependent, DependentsReport } from '@coffer/core-api';
import { visibleLine } from '@coffer/kernel';

const NAMES_MAX = 100;
/** Several messages must fit into one response header. */
const LISTED_LENGTH_MAX = 400;

/** The dependents that share a consequence. Of hidden ones, it keeps neither names nor number. */
export class DependentGroup {
  readonly #consequence: Consequence;
  readonly #counts = new Map<string, number>();
  #hasHidden = false;

  constructor(consequence: Consequence) {
    this.#consequence = consequence;
  }

  add({ name, count = 1, isVisible }: Dependent): void {
    if (count === 0) return;
    if (isVisible) this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
    else this.#hasHidden = true;
  }

  describe(): DependentsReport['dependents'][number] {
    const { type, effect, text, remedy } = this.#consequence;
    const names = [...this.#counts.keys()].sort();
    const count = [...this.#counts.values()].reduce((sum, each) => sum + each, 0);
    const rest = this.#hasHidden ? ', and others that your policies do not let you list' : '';
    const summary =
      count === 0
        ? `This request ${text}.${this.#hasHidden ? ' Your policies do not let you list them.' : ''}`
        : `This request ${text} (${String(count)}): ${listed(names)}${rest}.`;
    const message = remedy ? `${summary} ${remedy}` : summary;
    return { type, effect, count, names: names.slice(0, NAMES_MAX), hidden: this.#hasHidden, message };
  }
}

function listed(names: readonly string[]): string {
  const text = visibleLine(names.slice(0, NAMES_MAX).join(', '));
  return text.length > LISTED_LENGTH_MAX ? `${text.slice(0, LISTED_LENGTH_MAX).toWellFormed()}..` : text;
}
