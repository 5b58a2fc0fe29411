export interface DnPart {
  /** As it is written: `cn`, `CN`. */
  readonly type: string;
  readonly value: string;
}

const PART = /\s*([a-z][\w.-]*|\d[\d.]*)\s*=((?:\\[^]|[^\\,;+])*)([,;+]|$)/giy;

/** The parts of a distinguished name (RFC 4514), the innermost first. Undefined for a text that is none. */
export function partsOfDn(dn: string): readonly DnPart[] | undefined {
  const parts: DnPart[] = [];
  const pattern = new RegExp(PART);
  for (;;) {
    const [, type, value, separator] = pattern.exec(dn) ?? [];
    if (type === undefined || value === undefined) return undefined;
    parts.push({ type, value: plainValue(value) });
    if (separator === '') return parts;
  }
}

function plainValue(written: string): string {
  const trimmed = written.trimStart().replace(/(?<![\\ ]) +$/, '');
  return trimmed.replaceAll(/(?:\\[\da-f]{2})+|\\([^])/gi, (run: string, char: string | undefined) =>
    char === undefined ? Buffer.from(run.replaceAll('\\', ''), 'hex').toString('utf8') : char,
  );
}
