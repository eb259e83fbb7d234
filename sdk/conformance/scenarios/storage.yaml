requirements:
  D1: Without a network, the client opens with its stored chats, messages and outbox.
  D2: Deleted, hidden and expired messages, their quotes, and chats that the user has left are removed from storage.
  D3: If storage is full, send fails with the code storage and queues nothing. Receiving continues in memory.
  D4: A corrupt cache is dropped and synced again. The outbox is kept.
  D5: An unreadable outbox item or file is set aside and reported once, as a storage error. The client keeps working.
  D6: The stored cache has a limit of at most 1,000 messages per chat.

scenarios:
  - name: offline-start
    checks: [D1]
    steps:
      - post: {text: one}
      - start
      - post: {text: two}
      - synced
      - offline
      - send: {text: three}
      - close
      - open
      - watch
      - expect: {status: connecting, user_id: $ann, chats: [{title: Club}], messages: [one, two, three (pending)]}

  - name: deleted-messages
    checks: [D2]
    steps:
      - post: {text: secret-revoked, as: revoked}
      - post: {text: secret-hidden, as: hidden}
      - post: {text: reply-1, request: {reply: {seq: $hidden.seq}}}
      - post: {text: reply-2, request: {reply: {seq: $revoked.seq}}}
      - start
      - stored: {text: secret-hidden, want: {count: {at_least: 1}}}
      - close
      - open # The timeline stays closed.
      - synced
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $revoked.seq}}
      - stored: {text: secret-revoked, want: {count: 0}}
      - server: {user: $ann, method: Messages.Delete, request: {conversation_id: $chat, seqs: [$hidden.seq]}}
      - stored: {text: secret-hidden, want: {count: 0}}
      - watch
      - expect: {messages: [reply-1, reply-2]}
      - server: {user: $ann, method: Messages.ClearHistory, request: {conversation_id: $chat}}
      - expect: {messages: []}
      - stored: {text: reply-, want: {count: 0}}

  - name: expired-online
    checks: [D2]
    steps:
      - start
      - server: {method: Timers.SetAutoDelete, request: {conversation_id: $chat, seconds: 1}}
      - post: {text: short-lived}
      - server: {method: Timers.SetAutoDelete, request: {conversation_id: $chat, seconds: 0}}
      - post: {text: lasting}
      - stored: {text: lasting, want: {count: {at_least: 1}}}
      - expect: {messages: [lasting]}
      - stored: {text: short-lived, want: {count: 0}}

  - name: expired-offline
    checks: [D2]
    steps:
      - post: {text: lasting}
      - server: {method: Timers.SetAutoDelete, request: {conversation_id: $chat, seconds: 3600}}
      - post: {text: short-lived}
      - start
      - stored: {text: short-lived, want: {count: {at_least: 1}}}
      - close
      - offline
      - open: {hours: 2}
      - watch
      - expect: {messages: [lasting]}
      - stored: {text: short-lived, want: {count: 0}}

  - name: left-chat
    checks: [D2]
    steps:
      - post: {text: members-only, count: 2}
      - start
      - stored: {text: members-only#1, want: {count: {at_least: 1}}}
      - server: {user: $ann, method: Groups.Leave, request: {conversation_id: $chat}}
      - expect: {chats: [], unread_count: 0}
      - stored: {text: members-only, want: {count: 0}}

  - name: full
    checks: [D3]
    steps:
      - start
      - storage_full: {full: true}
      - send: {text: refused, error: {code: storage}}
      - post: {text: one}
      - expect: {messages: [one], outbox: []}
      - offline
      - post: {text: two}
      - group: {name: New}
      - repair
      - synced
      - storage_full: {full: false}
      - cut
      - send: {text: three}
      - synced
      - close
      - start # The stored sync token must not cover changes whose writes failed.
      - expect: {messages: [one, two, three], chats: {length: 2}}

  - name: corrupt-cache
    checks: [D4]
    steps:
      - post: {text: cached-1}
      - post: {text: cached-2}
      - start
      - stored: {text: cached-1, want: {count: {at_least: 1}}}
      - offline
      - send: {text: queued}
      - close
      - repair
      - start: {corrupt: cached-1}
      - expect: {messages: [cached-1, cached-2, queued]}
      - close
      - start: {corrupt: Club}

  - name: corrupt-outbox-item
    checks: [D5]
    steps:
      - start
      - offline
      - send: {text: one}
      - send: {text: unlucky}
      - send: {text: three}
      - close
      - repair
      - start: {corrupt: unlucky}
      - expect: {messages: [one, three], errors: {includes: {code: storage}}}
      - close
      - start
      - expect: {errors: []}

  - name: overwritten-files
    checks: [D5]
    steps:
      - post: {text: one}
      - start
      - close
      - damage: {how: overwrite}
      - start
      - expect: {errors: {includes: {code: storage}}}
      - offline
      - send: {text: two}
      - close
      - repair
      - start
      - expect: {messages: [one, two], errors: []}

  - name: truncated-files
    checks: [D4]
    steps:
      - start
      - send: {text: a, count: 40}
      - synced
      - close
      - damage: {how: truncate}
      - open
      - send: {text: a#41}
      - synced
      - watch
      - synced
      - read_all
      - expect_history: {messages: {length: 41}}

  - name: cache-limit
    checks: [D6]
    steps:
      - post: {text: the-oldest}
      - start
      - stored: {text: the-oldest, want: {count: {at_least: 1}}}
      - unwatch
      - flood: {count: 1000}
      - synced
      - stored: {text: the-oldest, want: {count: 0}}
