// The user's personal invite link, as a QR code and as text to copy or share.

import { Copy } from '../groups/link.tsx';
import { personalLink } from '../people/personal-link.ts';
import { QRCode } from '../ui/qr-code.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { ActionRow } from './action-row.tsx';
import { strings } from './strings.ts';

export const ShareLinkRow = () => (
  <ActionRow icon="share" name={strings.shareLink} hint={strings.shareLinkHint} act={() => openSheet(ShareLink)} />
);

export function ShareLink() {
  const url = personalLink();
  const share = () => navigator.share({ url }).catch(() => {}); // Rejects if the user cancels.
  return (
    <Sheet title={strings.shareLink}>
      <div class="share-link scroll">
        <QRCode text={url} label={strings.qrCode} />
        <p class="soft">{strings.shareLinkHint}</p>
        <p class="small link">{url}</p>
      </div>
      <footer class="ends">
        <Copy text={url} />
        {'share' in navigator && (
          <button class="button little main" onClick={share}>
            {strings.share}
          </button>
        )}
      </footer>
    </Sheet>
  );
}
