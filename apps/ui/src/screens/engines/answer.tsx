import type { ReactElement } from 'react';
import { textOf } from '@coffer/secret-files';
import type { FormField } from '../../engines/api-document.ts';
import { Copyable } from '../../parts/copyable.tsx';
import { LeaseLife } from '../../parts/lease-life.tsx';
import type { Lease } from '../../parts/lease-life.tsx';
import { Well } from '../../parts/well.tsx';
import { Leaves } from './leaves.tsx';

interface AnswerProps {
  readonly data: Readonly<Record<string, unknown>>;
  /** Those that can be written: what is none of them, or is declared secret, lies in a well. */
  readonly fields: readonly FormField[];
  /** Of what ends by itself. */
  readonly lease?: Lease | undefined;
  /** Takes the answer from the page. The same function each time. */
  readonly close: () => void;
}

/** An answer for as long as somebody needs it: most of them hold secrets. */
export function Answer({ data, fields, lease, close }: AnswerProps): ReactElement {
  const open = new Set(
    fields.filter(({ schema }) => !schema['x-vault-displayAttrs']?.sensitive).map(({ name }) => name),
  );
  return (
    <>
      <table className="keys">
        <thead>
          <tr>
            <th>Name</th>
            <th>Value</th>
          </tr>
        </thead>
        <tbody>
          {Object.entries(data).map(([name, value]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>
                {open.has(name) ? (
                  <Copyable label={name} text={textOf(value)} />
                ) : (
                  <Well key={textOf(value)} label={name} read={() => Promise.resolve(textOf(value))} />
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {lease && <LeaseLife key={lease.lease_id} lease={lease} ended={close} />}
      <Leaves answer={data} close={close} />
    </>
  );
}
