import type { ComponentChildren } from 'preact';
import { formatTime, sameDay } from '../../i18n/index.ts';
import { serverNow } from '../../store/time.ts';
import { formatCaseTime } from './labels.ts';
import './cases.css';

interface Props {
  title?: string;
  text?: string;
  at?: number;
  outgoing?: boolean;
  variant?: 'internal' | 'reported' | 'outlined';
  children?: ComponentChildren;
}

/** CaseBubble shows an entry of a case as a chat message. */
export const CaseBubble = ({ title, text, at, outgoing, variant, children }: Props) => (
  <div class={outgoing ? 'message-group no-avatar mine' : 'message-group no-avatar'}>
    <div class="message-stack">
      <div class="bubble case-bubble" data-variant={variant}>
        {title && <b class="by">{title}</b>}
        {children}
        {text && <span class="message-text">{text}</span>}
        {at && <time class="timestamp">{sameDay(at, serverNow()) ? formatTime(at) : formatCaseTime(at)}</time>}
      </div>
    </div>
  </div>
);
