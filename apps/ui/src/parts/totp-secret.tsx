import { useEffect, useRef } from 'react';
import type { ReactElement } from 'react';
import { bytesOf } from '../words/base64.ts';
import { useBriefly } from './use-briefly.ts';
import { Well } from './well.tsx';

interface TotpSecretProps {
  /** The `otpauth` URL. */
  readonly url: string;
  /** The URL as a QR code: a PNG in base64. A method or key may have none. */
  readonly barcode: string | undefined;
}

/** A new TOTP secret, in the three forms that authenticator apps take. */
export function TotpSecret({ url, barcode }: TotpSecretProps): ReactElement {
  const key = new URL(url).searchParams.get('secret') ?? '';
  return (
    <>
      {barcode && (
        <div className="field">
          QR code
          <Picture label="the QR code" png={barcode} />
        </div>
      )}
      <div className="field">
        Setup key, to type into the app
        <Well label="the setup key" read={() => Promise.resolve(key)} />
      </div>
      <div className="field">
        otpauth URL, to paste into a password manager
        <Well label="the otpauth URL" read={() => Promise.resolve(url)} />
      </div>
    </>
  );
}

interface PictureProps {
  readonly label: string;
  /** In base64. */
  readonly png: string;
}

/** A picture that is a secret: hidden like a value in a well, until somebody wants it. */
function Picture({ label, png }: PictureProps): ReactElement {
  const [isOpen = false, show] = useBriefly<true>();
  const canvas = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    if (!isOpen) return;
    // Drawn, since the page loads no pictures but the server's own files.
    void createImageBitmap(new Blob([bytesOf(png)], { type: 'image/png' })).then((picture) => {
      if (!canvas.current) return;
      canvas.current.width = picture.width;
      canvas.current.height = picture.height;
      canvas.current.getContext('2d')?.drawImage(picture, 0, 0);
    });
  }, [isOpen, png]);
  return (
    <div>
      {isOpen && <canvas ref={canvas} className="barcode" role="img" aria-label={label} />}
      <span className={isOpen ? 'well open' : 'well'}>
        <output />
        <button
          type="button"
          aria-label={`${isOpen ? 'Hide' : 'Reveal'} ${label}`}
          onClick={() => show(isOpen ? undefined : true)}
        >
          {isOpen ? 'Hide' : 'Reveal'}
        </button>
      </span>
    </div>
  );
}
