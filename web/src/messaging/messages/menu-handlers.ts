/** opens returns the handlers that open a message's menu on right-click or Enter. */
export const opens = (menu: (e: Event) => void) => ({
  onContextMenu: menu,
  onKeyDown(e: KeyboardEvent) {
    if (e.key === 'Enter' && e.target === e.currentTarget) menu(e);
  },
});
