chats: both

requirements:
  R1: Messages have their reactions, whether these change before the timeline opens, live, or while the device is away.
  R2: react replaces the user's reactions through the outbox. The change shows at once, and reverts if the server rejects it.
  R3: Reactions are stored and erased with their message. A reconnect without changes does not fetch them again.
  R4: The user's sent messages have a receipt. In a direct chat, it advances from sent to delivered and read.
  R5: The client reports the delivery of direct messages, also without an open timeline.

scenarios:
  - name: receive
    checks: [R1]
    devices: [laptop]
    steps:
      - post: {text: old, as: old}
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $old.seq, emoji: [🎉]}}
      - post: {text: a, count: 60}
      - post: {text: new, as: new}
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $new.seq, emoji: [👍]}}
      - start
      - expect: {reactions: {new: [{emoji: 👍, count: 1, mine: false}]}}
      - read_all
      - expect: {reactions: {old: [{emoji: 🎉, count: 1}]}}
      - server: {user: $ann, method: Reactions.React, request: {conversation_id: $chat, seq: $new.seq, emoji: [👍]}}
      - expect: {reactions: {new: [{emoji: 👍, count: 2, mine: true}]}}
      - offline
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $old.seq, emoji: []}}
      - repair
      - expect: {messages: {includes: old}, reactions: {old: []}}
      - close
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $new.seq, emoji: [🔥]}}
      - open # The change syncs without an open timeline, and must be remembered.
      - synced
      - close
      - start
      - expect: {reactions: {new: [{emoji: 👍, count: 1, mine: true}, {emoji: 🔥, count: 1, mine: false}]}}

  - name: react
    checks: [R2, R3]
    devices: [laptop]
    steps:
      - post: {text: one, as: one}
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $one.seq, emoji: [👍]}}
      - start
      - expect: {reactions: {one: [{count: 1}]}}
      - offline
      - react: {seq: $one.seq, emoji: [👍]}
      - expect: {reactions: {one: [{emoji: 👍, count: 2, mine: true}]}}
      - close
      - open
      - watch
      - expect: {reactions: {one: [{emoji: 👍, count: 2, mine: true}]}}
      - repair
      - expect_server: {user: $ann, method: Reactions.List, request: {conversation_id: $chat, seqs: [$one.seq]}, want: {messages: [{mine: [👍]}]}}
      - expect: {outbox: [], reactions: {one: [{emoji: 👍, count: 2, mine: true}]}}
      - fault: {only: plain, method: Reactions.React, action: reject, code: denied}
      - fault: {only: encrypted, method: Messages.Send, action: reject, code: denied}
      - react: {seq: $one.seq, emoji: [🔥]}
      - await_faults
      - expect: {reactions: {one: [{emoji: 👍, count: 2, mine: true}]}}
      - react: {seq: $one.seq, emoji: []}
      - synced
      - expect: {reactions: {one: [{emoji: 👍, count: 1, mine: false}]}}

  - name: stored
    checks: [R3]
    plain_only: The cache has no reactions of encrypted chats. See encryption/stored.
    steps:
      - post: {text: one, as: one}
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $one.seq, emoji: [applause]}}
      - start
      - stored: {text: applause, want: {count: {at_least: 1}}}
      - settle
      - offline
      - expect: {status: connecting}
      - reset_traffic
      - repair
      - synced
      - settle
      - expect_traffic: {Reactions.List: 0}
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $one.seq}}
      - stored: {text: applause, want: {count: 0}}

  - name: receipts
    checks: [R4, R5]
    devices: [laptop]
    steps:
      - start
      - server: {method: Directs.Open, request: {user_id: $ann}}
      - open_direct: {user: $bob, as: direct}
      - post: {chat: $direct.chat, text: theirs, as: theirs}
      - expect_server: {method: Dialogs.List, want: {dialogs: {includes: {state: {peer_delivered: {at_least: $theirs.seq}}}}}}
      - watch: {chat: $direct.chat}
      - post: {user: $ann, chat: $direct.chat, text: one, as: one}
      - post: {user: $ann, chat: $direct.chat, text: two, as: two}
      - expect: {chat: $direct.chat, receipts: {theirs: "", one: sent, two: sent}}
      - server: {method: Receipts.MarkDelivered, request: {conversation_id: $direct.chat, seq: $two.seq}}
      - server: {method: Receipts.MarkRead, request: {conversation_id: $direct.chat, seq: $one.seq}}
      - expect: {chat: $direct.chat, receipts: {theirs: "", one: read, two: delivered}}
      - offline
      - send: {chat: $direct.chat, text: three}
      - expect: {chat: $direct.chat, messages: {includes: three (pending)}, receipts: {three: ""}}
      - server: {method: Receipts.MarkRead, request: {conversation_id: $direct.chat, seq: $two.seq}}
      - repair
      - expect: {chat: $direct.chat, receipts: {two: read, three: sent}}
