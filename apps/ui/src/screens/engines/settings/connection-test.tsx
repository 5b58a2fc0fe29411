import { useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../../api/api-error.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import type { Values } from '../../../engines/layouts/object-kind.ts';
import { send } from '../../../engines/stored-object.ts';
import { useAction } from '../../../parts/use-action.ts';
import './settings.css';

interface ConnectionTestProps {
  /** The check path. */
  readonly path: string;
  /** Unsaved values to test; by default the stored ones. */
  readonly body?: () => Values;
  /** A result is shown only while this stays the same. */
  readonly tested?: unknown;
}

/** Has the server connect to the service behind a mount. */
export function ConnectionTest({ path, body, tested }: ConnectionTestProps): ReactElement | null {
  const { may } = useCapabilities([path]);
  const [result, setResult] = useState<{ text: string; failed?: boolean; tested: unknown }>();
  const { run } = useAction();
  const test = (): void =>
    run({
      act: () => {
        setResult({ text: 'Testing…', tested });
        return send('POST', path, body?.());
      },
      failed: 'The connection test failed.',
      after: ({ warnings }) => {
        const notes = (warnings ?? []).map((warning) => ` Note: ${warning}.`).join('');
        setResult({ text: `The connection test passed.${notes}`, tested });
      },
      onFailure: ({ what, error }) => setResult({ text: `${what} ${sentenceOf(error)}`, failed: true, tested }),
    });
  if (!may(path, 'update')) return null;
  const shown = result?.tested === tested ? result : undefined;
  return (
    <div className="row settings-note">
      <button type="button" className="button" onClick={test}>
        Test connection
      </button>
      <span role="status" className={shown?.failed ? 'bad' : undefined}>
        {shown?.text}
      </span>
    </div>
  );
}
