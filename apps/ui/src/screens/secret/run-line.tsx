import { useState } from 'react';
import type { ReactElement } from 'react';
import { commandOf } from '../../api/copies.ts';
import { copy } from '../../parts/copy.ts';
import { Icon } from '../../parts/icon.tsx';
import type { Place } from '../../secrets/store.ts';

const EXAMPLE = 'npm start';

/** The `coffer run` line that gives a program the keys of this secret. */
export function RunLine({ place: { mount, path } }: { readonly place: Place }): ReactElement {
  const [program, setProgram] = useState('');
  const line = `${commandOf('run', [`-path=${mount.path}${path}`])} -- ${program.trim() || EXAMPLE}`;
  return (
    <section className="run-line" aria-label="Run a program">
      <div className="row">
        <h2>Run a program</h2>
        <input
          className="well-edit"
          aria-label="Program to run"
          placeholder={EXAMPLE}
          autoComplete="off"
          spellCheck={false}
          value={program}
          onChange={(event) => setProgram(event.target.value)}
        />
        <button
          type="button"
          className="button small"
          aria-label="Copy the run command"
          onClick={() => void copy(line, 'the command')}
        >
          <Icon name="copy" />
          Copy
        </button>
      </div>
      <pre className="snippet">{line}</pre>
      <p className="hint">Each key becomes an environment variable.</p>
    </section>
  );
}
