requirements:
  E1: A queued command carries the epoch in which it was given, so it never applies to a message that has reused a lost seq.
  E2: A queued command on a message that survived the restore takes effect.
  E3: A reply to a lost message is sent without its quote. An edit of a lost message fails, and stays in the outbox.
  E4: Neither a read marker nor a new message marks the messages after the restore as read.
  E5: A reply in a thread whose root was lost fails, and stays in the outbox. If only the thread was lost, the client opens it again.
  E6: If the cache has no epoch, the outbox waits for a sync, and its items get the epoch of the stored token.

scenarios:
  - name: reactions-and-replies
    checks: [E1, E2, E3]
    own_server: true
    steps:
      - post: {text: kept, as: kept}
      - back_up
      - post: {text: lost, as: lost}
      - start
      - offline
      - react: {seq: $lost.seq, emoji: [👍]}
      - react: {seq: $kept.seq, emoji: [🎉]}
      - send: {text: to lost, seq: $lost.seq}
      - send: {text: to kept, seq: $kept.seq}
      - close
      - restore
      - post: {text: new, want: {seq: $lost.seq}}
      - repair
      - start
      - expect: {messages: [kept, new, to lost, to kept], outbox: [], reactions: {kept: [{emoji: 🎉}], new: []}}
      - server:
          method: Messages.History
          request: {conversation_id: $chat}
          want: {events: [{}, {}, {body: {reply_to: 0}}, {body: {reply_to: $kept.seq}}]}

  - name: edits-and-deletions
    checks: [E1, E2, E3]
    own_server: true
    steps:
      - post: {user: $ann, text: kept, as: kept}
      - back_up
      - post: {user: $ann, text: first lost, as: first}
      - post: {user: $ann, text: second lost, as: second}
      - start
      - offline
      - expect: {status: connecting}
      - delete: {seq: $first.seq}
      - edit: {seq: $second.seq, text: wrong}
      - edit: {seq: $kept.seq, text: edited}
      - restore
      - post: {user: $ann, text: one, want: {seq: $first.seq}}
      - post: {user: $ann, text: two}
      - repair
      - expect:
          messages: [edited, one, two]
          outbox: [{status: failed, error: {reason: message_lost}}, {status: failed, error: {reason: message_lost}}]
      - stored: {text: wrong, want: {count: 1}}

  - name: unread
    checks: [E4]
    own_server: true
    steps:
      - post: {text: kept}
      - back_up
      - post: {text: lost, count: 3}
      - start
      - offline
      - mark_read
      - send: {text: queued}
      - restore
      - post: {text: new, count: 2}
      - repair
      - expect: {messages: [kept, new#1, new#2, queued], outbox: [], chats: [{unread: 2}]}
      - synced

  - name: threads
    checks: [E5]
    own_server: true
    steps:
      - post: {text: kept, as: kept}
      - back_up
      - post: {text: lost, as: lost}
      - start
      - open_thread: {seq: $kept.seq, as: of_kept}
      - open_thread: {seq: $lost.seq, as: of_lost}
      - offline
      - send: {chat: $of_kept.chat, text: to kept}
      - send: {chat: $of_lost.chat, text: to lost}
      - close
      - restore
      - post: {text: new, want: {seq: $lost.seq}}
      - server: {method: Threads.Open, request: {conversation_id: $chat, seq: $lost.seq}, want: {thread: {thread_id: $of_lost.chat}}}
      - post: {chat: $of_lost.chat, text: about new}
      - repair
      - open
      - expect: {outbox: [{status: failed, error: {reason: message_lost}}]}
      - expect_history: {chat: $of_kept.chat, messages: [to kept]}
      - expect_history: {chat: $of_lost.chat, messages: [about new]}

  - name: outbox-without-epochs
    checks: [E6]
    own_server: true
    steps:
      - hide_epochs
      - post: {text: kept, as: kept}
      - back_up
      - post: {text: lost, as: lost}
      - start
      - send: {text: sent without epochs}
      - synced
      - offline
      - react: {seq: $lost.seq, emoji: [👍]}
      - react: {seq: $kept.seq, emoji: [🎉]}
      - send: {text: queued}
      - close
      - restore
      - show_epochs
      - post: {text: new, want: {seq: $lost.seq}}
      - repair
      - start
      - expect: {messages: [kept, new, queued], outbox: [], reactions: {kept: [{emoji: 🎉}], new: []}}
      - expect_server: {method: Reactions.List, request: {conversation_id: $chat, seqs: [$kept.seq, $lost.seq]}, want: {messages: [{seq: $kept.seq}]}}
