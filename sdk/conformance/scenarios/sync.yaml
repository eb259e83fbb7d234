requirements:
  S1: The client reconnects with backoff, catches up, and retries a failed sync.
  S2: If the server cannot return all missed events, the client discards the chat's cached messages instead of showing a gap.
  S3: The sync token is stored atomically with the state that it covers, so a kill loses no event.
  S4: After the server is restored from a backup, the client drops its cache and keeps its outbox.
  S5: Unknown fields, enum values, events, signals and error reasons are tolerated. An unknown event advances the position.
  S6: A message with an unknown content type stays in the timeline, with an empty text.
  S7: >-
    After a partial sync, the client stores the token, keeps the omitted chats, and reports that chats are unavailable. It syncs
    again with backoff until a sync is complete, and tolerates repeated changes.
  S8: Messages and read markers for unavailable chats wait, and do not delay those of other chats.

scenarios:
  - name: reconnect
    checks: [S1]
    steps:
      - start
      - offline
      - post: {text: a, count: 30}
      - fault: {method: connect, action: drop_request, always: true}
      - repair
      - await_faults
      - measure_rate: {method: connect, want: {per_second: {at_most: 50}}}
      - fault: {method: Dialogs.Sync, action: drop_reply}
      - fault: {method: Dialogs.Sync, action: reject, code: overloaded}
      - repair
      - await_faults
      - synced
      - read_all

  - name: gap-beyond-recovery
    checks: [S2]
    steps:
      - post: {text: a, count: 3}
      - start
      - offline
      - post: {text: a#4}
      - flood: {count: 10000} # The server replays at most 10,000 events.
      - post: {text: a#5}
      - repair
      - synced
      - load_older
      - synced
      - expect: {has_older: true}

  - name: month-away
    checks: [S2]
    steps:
      - group: {name: Old, as: old}
      - post: {text: regretted, as: regretted}
      - post: {text: a, count: 5}
      - start
      - close
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $regretted.seq}}
      - post: {text: a, from: 6, count: 150}
      - server: {method: Groups.Remove, request: {conversation_id: $old.chat, user_id: $ann}}
      - group: {name: New}
      - start: {hours: 744}
      - read_all
      - stored: {text: regretted, want: {count: 0}}

  - name: killed-while-receiving
    checks: [S3]
    steps:
      - start
      - post: {text: a, count: 10}
      - cut # The client syncs, and gets a new token.
      - post: {text: a, from: 11, count: 10}
      - synced
      - post: {text: a, from: 21, count: 5}
      - kill
      - post: {text: a#26}
      - start
      - read_all

  - name: server-crash-and-restore
    checks: [S1, S4]
    own_server: true
    steps:
      - start
      - fault: {method: Messages.Send, action: hold_reply}
      - send: {text: kept}
      - await_faults
      - crash_server
      - synced
      - back_up
      - post: {text: undone, count: 3}
      - group: {name: undone}
      - synced
      - offline
      - send: {text: queued}
      - restore
      - post: {text: new} # It reuses the seq of an undone message.
      - repair
      - expect: {messages: [kept, new, queued], chats: [{title: Club}]}
      - post: {text: live}
      - synced
      - stored: {text: undone, want: {count: 0}}

  - name: restore-while-closed
    checks: [S4]
    own_server: true
    steps:
      - post: {text: kept}
      - back_up
      - post: {text: undone, count: 2}
      - start
      - offline
      - send: {text: queued}
      - close
      - restore
      - post: {text: new, count: 3} # The log is now longer than the client remembers.
      - repair
      - start
      - expect: {messages: [kept, new#1, new#2, new#3, queued]}

  - name: unavailable-chats
    checks: [S7, S8]
    steps:
      - group: {name: Down, count: 17, as: down} # More chats than the Go SDK sends to at once.
      - post: {chat: $down.chat, text: known}
      - start
      - watch: {chat: $down.chat}
      - synced
      - offline
      - post: {chat: $down.chat, text: missed}
      - post: {text: a, count: 2} # Each partial sync repeats these messages.
      - group: {name: New, as: new} # Each partial sync resets this chat.
      - post: {chat: $new.chat, text: hello}
      - outage: {name: Down}
      - repair
      - expect: {status: online, has_unavailable_chats: true, messages: [a#1, a#2], chats: {length: 19}}
      - watch: {chat: $new.chat}
      - expect_traffic: {partial_tokens: {at_least: 3}}
      - measure_rate: {method: Dialogs.Sync, want: {per_second: {at_most: 20}}}
      - expect: {chat: $new.chat, messages: [hello]}
      - expect: {chat: $down.chat, messages: [known], unread_count: 4}
      - end_outage # No event prompts the next sync.
      - expect: {chat: $down.chat, has_unavailable_chats: false, messages: [known, missed]}
      - synced
      - outage: {name: Down}
      - send_to_groups: {name: Down, text: queued}
      - expect: {has_unavailable_chats: true}
      - mark_read: {chat: $down.chat}
      - mark_read: {chat: $new.chat}
      - expect_server: {method: Dialogs.List, user: $ann, request: {totals: true}, want: {totals: {unread: 4}}}
      - send: {text: a#3}
      - expect_history: {messages: [a#1, a#2, a#3]}
      - expect: {chat: $down.chat, messages: [known, missed, queued (pending)]}
      - end_outage
      - expect: {has_unavailable_chats: false, outbox: [], errors: []}
      - synced

  - name: newer-server
    checks: [S5]
    steps:
      - newer_server
      - post: {text: one}
      - start
      - server: {method: Groups.Change, request: {conversation_id: $chat, announcement: future-event 1}}
      - expect_traffic: {unknown_events: 1}
      - server: {method: Typing.Type, request: {conversation_id: $chat}}
      - expect: {typing: [$bob]} # So the unknown event has arrived too.
      - cut
      - send: {text: two}
      - synced
      - expect_traffic: {unknown_events: 1} # It was not replayed.
      - expect: {errors: []}
      - close
      - server: {method: Groups.Change, request: {conversation_id: $chat, announcement: future-event 2}}
      - post: {text: three}
      - start
      - sign_in_methods: {want: {password_sign_up: true}}
      - expect: {messages: [one, two, three], errors: []}
      - fault: {method: Messages.Send, action: reject, code: denied}
      - send: {text: four}
      - expect: {outbox: [{status: failed, error: {code: denied, reason: future_reason}}]}

  - name: unknown-content
    checks: [S6]
    steps:
      - newer_server
      - post: {text: future-content}
      - open
      - watch
      - expect: {status: online, messages: [""]}
      - post: {text: future-content}
      - post: {text: known}
      - expect: {messages: ["", "", known], unread_count: 3}
      - close
      - offline
      - open
      - watch
      - expect: {messages: ["", "", known], errors: []}
