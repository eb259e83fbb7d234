chats: both

requirements:
  O1: send works offline, and returns once the message is stored durably. The message shows as pending.
  O2: An item keeps its request ID across retries and restarts, so the server applies it once.
  O3: A chat's items are sent in order, one at a time. They do not wait for the items of other chats.
  O4: The errors exhausted, overloaded and unknown are retried with backoff.
  O5: A permanent error marks the item as failed. It keeps its text, does not block later items, and can be retried or discarded.
  O6: An item that was first sent over 23 hours ago fails as expired. An item that was never sent is sent however old it is.
  O7: The outbox has a limit of at most 10,000 pending and failed items. Beyond it, send fails with outbox_full.
  O8: >-
    A message never shows twice. Events have no request ID, so hide the message in flight while the timeline has an own
    message with equal content after the head at which it was first sent.
  O9: Two messages with equal texts show as two.
  O10: The outbox accepts any command, and flush waits until no item is pending.
  O11: An acknowledged message stays in an open timeline until the timeline has the server's copy.
  O12: >-
    A message carries the read marker from when it was queued, as last_seen_seq. Sending marks nothing else as read, and
    another user's message is no read receipt.
  O13: A reply to a message that was deleted meanwhile is sent without its quote.

scenarios:
  - name: offline
    checks: [O1, O10]
    steps:
      - start
      - offline
      - expect: {status: connecting}
      - send: {text: one}
      - send: {text: "два 三 🙂"}
      - post: {text: meanwhile}
      - expect: {messages: [one (pending), "два 三 🙂 (pending)"], outbox: [{status: pending}, {status: pending}]}
      - repair
      - flush
      - kill # Nothing is sent after flush returns.
      - expect_history: {messages: [meanwhile, one, "два 三 🙂"]}

  - name: lost-request-and-reply
    checks: [O2, O3, O8]
    steps:
      - start
      - fault: {method: Messages.Send, action: drop_request}
      - fault: {method: Messages.Send, action: drop_reply}
      - fault: {method: Messages.Send, action: drop_reply}
      - fault: {method: Messages.Send, action: cut_after_reply}
      - send: {text: a, count: 3}
      - expect: {messages: [a#1, a#2, a#3], outbox: []}
      - synced

  - name: event-before-reply
    checks: [O3, O8]
    steps:
      - group: {name: Work, as: work}
      - start
      - fault: {method: Messages.Send, action: hold_reply}
      - send: {text: one}
      - send: {text: two}
      - await_faults
      - send: {chat: $work.chat, text: elsewhere}
      - expect_history: {chat: $work.chat, messages: [elsewhere]}
      - expect: {messages: [one, two (pending)]}
      - expect_history: {messages: [one]}
      - repair
      - expect: {messages: [one, two], outbox: []}

  - name: lost-reply-and-kill
    checks: [O1, O2, O8]
    steps:
      - start
      - fault: {method: Messages.Send, action: drop_reply, offline: true}
      - send: {text: one}
      - await_faults
      - send: {text: two}
      - kill
      - fault: {method: Messages.Send, action: hold_reply}
      - repair
      - open
      - watch
      - await_faults
      # The engine recognizes its message without asking the server again, so the held reply can be the second one.
      - expect: {only: plain, messages: [one, two (pending)]}
      - repair
      - synced
      - expect_history: {messages: [one, two]}

  - name: equal-texts
    checks: [O8, O9]
    steps:
      - start
      - send: {text: ok}
      - synced
      - fault: {method: Messages.Send, action: reject, code: overloaded, always: true}
      - send: {text: ok}
      - send: {text: ok}
      - await_faults
      - post: {text: ok} # Another user's message confirms nothing.
      - expect: {messages: [ok, ok, ok (pending), ok (pending)]}
      - fault: {method: Messages.Send, action: hold_reply}
      - repair
      - await_faults
      - expect: {messages: [ok, ok, ok, ok (pending)]}
      - fault: {method: Messages.Send, action: reject, code: overloaded, always: true}
      - repair
      - await_faults
      - expect: {messages: [ok, ok, ok, ok (pending)], outbox: {length: 1}}
      - repair
      - synced
      - expect_history: {messages: [ok, ok, ok, ok]}

  - name: retryable-errors
    checks: [O3, O4]
    steps:
      - start
      - fault: {method: Messages.Send, action: reject, code: exhausted}
      - fault: {method: Messages.Send, action: reject, code: unknown}
      - fault: {method: Messages.Send, action: reject, code: overloaded, always: true}
      - send: {text: a, count: 2}
      - await_faults
      - measure_rate: {method: Messages.Send, want: {per_second: {at_most: 50}}}
      - expect: {messages: [a#1 (pending), a#2 (pending)]}
      - repair
      - expect: {messages: [a#1, a#2], outbox: []}

  - name: permanent-error
    checks: [O5]
    steps:
      - start
      - server: {method: Groups.Change, request: {conversation_id: $chat, permissions: {send: ADMIN}}}
      - send: {text: one, as: one}
      - send: {text: two, as: two}
      - flush
      - expect: {outbox: [{id: $one.id, status: failed, error: {code: denied, retryable: false}}, {status: failed}]}
      - close
      - server: {method: Groups.Change, request: {conversation_id: $chat, permissions: {send: MEMBER}}}
      - start
      - send: {text: three}
      - expect: {messages: [three, one (failed denied), two (failed denied)]}
      - discard: {id: $one.id}
      - retry: {id: $two.id}
      - expect: {messages: [three, two], outbox: []}
      - synced

  - name: month-old-items
    checks: [O6]
    steps:
      - start
      - fault: {method: Messages.Send, action: drop_request, offline: true}
      - send: {text: attempted, as: attempted}
      - await_faults
      - send: {text: never sent}
      - close
      - repair
      - start: {hours: 744}
      - expect: {messages: [never sent, attempted (failed expired)]}
      - retry: {id: $attempted.id}
      - expect: {messages: [never sent, attempted], outbox: []}

  - name: queued-offline-for-a-month
    checks: [O6]
    steps:
      - offline
      - open
      - send: {text: one}
      - close
      - repair
      - start: {hours: 744}
      - expect: {messages: [one], outbox: []}

  - name: retry-within-a-day
    checks: [O2, O6]
    steps:
      - start
      - fault: {method: Messages.Send, action: drop_reply, offline: true}
      - send: {text: one}
      - await_faults
      - close
      - repair
      - start: {hours: 22}
      - expect: {messages: [one], outbox: []}

  - name: killed-when-full
    checks: [O1, O3, O7]
    steps:
      - group: {name: Other, as: other}
      - open
      - synced
      - offline
      - send: {text: a, count: 10001, error: {code: outbox_full}, as: accepted}
      - kill
      - open
      - expect: {outbox: {length: $accepted.count}}
      # Acknowledged messages make room at once, even before a sync has fetched them. The engine syncs before it sends.
      - fault: {only: plain, method: Dialogs.Sync, action: hold_reply, always: true}
      - repair
      - expect_traffic: {Messages.Send: {at_least: 2}}
      - send: {chat: $other.chat, text: room again}
      - await_faults
      - repair
      - flush
      - expect_history: {messages: {length: $accepted.count}}
      - synced

  - name: first-message
    checks: [O11]
    plain_only: A device sends to a new encrypted chat only after a sync, and has its history at once.
    steps:
      # The sync that adds a chat returns none of its messages.
      - start
      - fault: {method: Dialogs.Sync, action: reject, code: overloaded, always: true}
      - server: {method: Directs.Open, request: {user_id: $ann}, as: direct}
      - watch: {chat: $direct.conversation_id}
      - send: {chat: $direct.conversation_id, text: hello}
      - expect: {outbox: []}
      - await_faults
      - fault: {method: Messages.History, action: hold_reply}
      - repair
      - await_faults
      - expect: {chat: $direct.conversation_id, messages: [hello (pending)]}
      - repair
      - expect: {chat: $direct.conversation_id, messages: [hello]}
      - synced

  - name: other-commands
    checks: [O2, O10]
    steps:
      - server: {method: Groups.SetRole, request: {conversation_id: $chat, user_id: $ann, role: ADMIN}}
      - start
      - fault: {method: Groups.Change, action: drop_reply, offline: true}
      - enqueue: {name: By Ann}
      - await_faults
      - close
      - expect_server: {method: Dialogs.List, want: {dialogs: [{info: {name: By Ann}}]}}
      - server: {method: Groups.Change, request: {conversation_id: $chat, name: By Bob}}
      - repair
      - start
      - expect_traffic: {Groups.Change: {at_least: 2}}
      - expect: {chats: [{title: By Bob}], outbox: []}

  - name: send-keeps-unread
    checks: [O12]
    steps:
      - start
      - post: {text: seen, as: seen}
      - expect: {messages: [seen]}
      - offline
      - mark_read
      - send: {text: on my way}
      - post: {text: unseen, count: 2}
      - repair
      - expect: {unread_count: 2, outbox: []}
      - expect_server: {user: $ann, method: Dialogs.List, want: {dialogs: [{state: {unread: 2, read: $seen.seq}}]}}
      - send: {text: online}
      - synced
      - expect: {unread_count: 2}
      - mark_read
      - expect: {unread_count: 0}
      - synced

  - name: reply-is-no-receipt
    checks: [O12]
    devices: [laptop]
    steps:
      - start
      - server: {method: Directs.Open, request: {user_id: $ann}}
      - open_direct: {user: $bob, as: direct}
      - watch: {chat: $direct.chat}
      - post: {user: $ann, chat: $direct.chat, text: one, as: one}
      - server: {method: Receipts.MarkRead, request: {conversation_id: $direct.chat, seq: $one.seq}}
      - post: {user: $ann, chat: $direct.chat, text: two, as: two}
      - expect: {chat: $direct.chat, receipts: {one: read, two: sent}}
      - post: {chat: $direct.chat, text: scheduled}
      - expect: {chat: $direct.chat, messages: [one, two, scheduled], receipts: {two: sent}}
      - post: {chat: $direct.chat, text: answer, request: {last_seen_seq: $two.seq}}
      - expect: {chat: $direct.chat, receipts: {two: read}}

  - name: reply-to-deleted
    checks: [O13]
    steps:
      - post: {text: question, as: question}
      - start
      - offline
      - send: {text: answer, seq: $question.seq}
      - send: {text: after}
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $question.seq}}
      - repair
      - expect: {messages: [answer, after], outbox: []}
      - synced
