import type { ReactElement } from 'react';

interface ListingOptionProps {
  readonly isListed: boolean;
  readonly set: (isListed: boolean) => void;
}

/** Sets `listing_visibility=unauth` on a new auth method. */
export const ListingOption = ({ isListed, set }: ListingOptionProps): ReactElement => (
  <div className="field">
    <label className="check">
      <input type="checkbox" checked={isListed} onChange={(event) => set(event.target.checked)} />
      Show on the sign-in page
    </label>
    <small>Anybody can then see its path, type and description.</small>
  </div>
);
