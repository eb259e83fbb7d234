requirements:
  H1: A thread's timeline has its replies in order, with their edits, deletions and reactions, also after a reconnect.
  H2: A reply goes through the outbox, and is sent exactly once. It does not appear in the chat's timeline.
  H3: A chat's thread list has current reply counts. A followed thread has an unread count, which markRead clears.
  H4: A thread's timeline becomes empty when its root is deleted with its replies or the user is removed, and it receives no later reply. Deleting only the root keeps the replies.

scenarios:
  - name: replies
    checks: [H1]
    steps:
      - post: {text: root, as: root}
      - start
      - open_thread: {seq: $root.seq, as: thread}
      - post: {chat: $thread.chat, text: a, count: 130}
      - watch: {chat: $thread.chat}
      - post: {chat: $thread.chat, text: wrong, as: wrong}
      - synced
      - expect: {chat: $thread.chat, has_older: true}
      - read_all: {chat: $thread.chat}
      - server: {method: Reactions.React, request: {conversation_id: $thread.chat, seq: $wrong.seq, emoji: [🎉]}}
      - expect: {chat: $thread.chat, reactions: {wrong: [{emoji: 🎉, count: 1}]}}
      - offline
      - server: {method: Messages.Edit, request: {conversation_id: $thread.chat, seq: $wrong.seq, content: {text: {text: right}}}}
      - server: {method: Messages.Revoke, request: {conversation_id: $thread.chat, seq: 2}}
      - post: {chat: $thread.chat, text: missed}
      - repair
      - synced
      - unwatch: {chat: $thread.chat}
      - post: {chat: $thread.chat, text: while closed}
      - watch: {chat: $thread.chat}
      - synced

  - name: send
    checks: [H2]
    steps:
      - post: {text: root, as: root}
      - start
      - open_thread: {seq: $root.seq, as: thread}
      - watch: {chat: $thread.chat}
      - fault: {method: Messages.Send, action: drop_reply}
      - send: {chat: $thread.chat, text: one}
      - expect: {chat: $thread.chat, messages: [one], outbox: []}
      - offline
      - send: {chat: $thread.chat, text: two}
      - expect: {chat: $thread.chat, messages: [one, two (pending)]}
      - repair
      - synced
      - expect_history: {chat: $thread.chat, messages: [one, two]}
      - expect: {messages: [root]}

  - name: unread
    checks: [H3]
    steps:
      - post: {text: root, as: root}
      - start
      - watch_threads
      - open_thread: {seq: $root.seq, as: thread}
      - post: {chat: $thread.chat, text: one}
      - expect: {threads: [{replies: 1, unread: 0, following: none}]}
      - follow_thread: {seq: $root.seq, following: muted}
      - post: {chat: $thread.chat, text: two}
      - expect: {threads: [{replies: 2, unread: 1, following: muted}]}
      - offline
      - post: {chat: $thread.chat, text: three}
      - repair
      - expect: {threads: [{replies: 3, unread: 2}]}
      - watch: {chat: $thread.chat}
      - synced
      - mark_read: {chat: $thread.chat}
      - expect: {threads: [{replies: 3, unread: 0}]}
      - expect_server: {user: $ann, method: Threads.List, request: {conversation_id: $chat}, want: {threads: [{read: {at_least: 4}}]}}
      - post: {chat: $thread.chat, text: four, as: four}
      - expect: {threads: [{replies: 4, unread: 1}]}
      - send: {chat: $thread.chat, text: without reading}
      - expect: {threads: [{replies: 5, unread: 1}]}
      - server: {user: $ann, method: Threads.MarkRead, request: {conversation_id: $chat, seq: $root.seq, through: $four.seq}} # On another device.
      - expect: {threads: [{replies: 5, unread: 0}]}

  - name: placeholder-root
    checks: [H3, H4]
    steps:
      - post: {text: root, as: root}
      - start
      - watch_threads
      - open_thread: {seq: $root.seq, as: thread}
      - watch: {chat: $thread.chat}
      - send: {chat: $thread.chat, text: mine}
      - synced
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $root.seq}}
      - post: {chat: $thread.chat, text: later}
      - expect: {chat: $thread.chat, messages: [mine, later], threads: [{replies: 2}]}

  - name: deleted-root
    checks: [H3, H4]
    steps:
      - post: {text: root, as: root}
      - start
      - watch_threads
      - open_thread: {seq: $root.seq, as: thread}
      - watch: {chat: $thread.chat}
      - post: {chat: $thread.chat, text: one}
      - send: {chat: $thread.chat, text: mine}
      - synced
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $root.seq, with_replies: true}}
      - expect: {chat: $thread.chat, messages: [], threads: []}
      - open_thread: {seq: $root.seq, error: {reason: thread_not_found}}

  - name: removed
    checks: [H4]
    steps:
      - post: {text: root, as: root}
      - start
      - open_thread: {seq: $root.seq, as: thread}
      - watch: {chat: $thread.chat}
      - post: {chat: $thread.chat, text: one}
      - synced
      - server: {method: Groups.Remove, request: {conversation_id: $chat, user_id: $ann}}
      - post: {chat: $thread.chat, text: secret}
      - expect: {chat: $thread.chat, messages: []}
      - send: {chat: $thread.chat, text: late}
      - expect: {chat: $thread.chat, messages: [late (failed not_found)]}
