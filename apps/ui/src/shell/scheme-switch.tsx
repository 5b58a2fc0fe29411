import { useState } from 'react';
import type { ReactElement } from 'react';
import { chooseScheme, chosenScheme } from '../look/scheme.ts';
import type { Scheme } from '../look/scheme.ts';
import { Icon } from '../parts/icon.tsx';

const SCHEMES = [
  { scheme: '', icon: 'system', label: 'System' },
  { scheme: 'light', icon: 'light', label: 'Light' },
  { scheme: 'dark', icon: 'dark', label: 'Dark' },
] as const satisfies readonly { scheme: Scheme; icon: string; label: string }[];

export function SchemeSwitch(): ReactElement {
  const [now, setNow] = useState(chosenScheme());
  return (
    <fieldset className="scheme">
      <legend className="hide">Theme</legend>
      {SCHEMES.map(({ scheme, icon, label }) => (
        <label key={scheme} title={label}>
          <input
            type="radio"
            name="scheme"
            checked={now === scheme}
            onChange={() => {
              chooseScheme(scheme);
              setNow(scheme);
            }}
          />
          <Icon name={icon} />
          <span className="hide">{label}</span>
        </label>
      ))}
    </fieldset>
  );
}
