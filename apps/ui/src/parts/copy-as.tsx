import { useState } from 'react';
import type { ReactElement } from 'react';
import type { Copies } from '../api/copies.ts';
import { ChoiceBar } from './choice-bar.tsx';
import { copy } from './copy.ts';
import { Icon } from './icon.tsx';

interface CopyAsProps {
  /** Texts by what they are for. */
  readonly forms: Copies;
}

/** The same thing for other tools, to be copied. */
export const CopyAs = ({ forms }: CopyAsProps): ReactElement => (
  <section className="copy-as">
    <Forms forms={forms} title={<h2>Copy as</h2>} />
  </section>
);

/** As `CopyAs`, for screens that show much else: it opens where somebody wants it. */
export const CopyAsFolded = ({ forms }: CopyAsProps): ReactElement => (
  <details className="copy-as folded">
    <summary>Copy as a command</summary>
    <Forms forms={forms} />
  </details>
);

function Forms({ forms, title }: CopyAsProps & { readonly title?: ReactElement }): ReactElement {
  const names = Object.keys(forms);
  const [chosen, setChosen] = useState(names[0] ?? '');
  const text = forms[chosen] ?? '';
  return (
    <>
      <div className="row">
        {title}
        <ChoiceBar label="Copy as" choices={names} chosen={chosen} choose={setChosen} keepsDrafts />
        <button
          type="button"
          className="button small"
          aria-label={`Copy as ${chosen}`}
          onClick={() => void copy(text, `the ${chosen} example`)}
        >
          <Icon name="copy" />
          Copy
        </button>
      </div>
      <pre className="snippet" tabIndex={0}>
        {text}
      </pre>
    </>
  );
}
