chats: both

requirements:
  T1: A timeline has the sent messages in seq order, without gaps, and then the unsent ones. It notifies its observers of changes.
  T2: A timeline opens with the latest messages, and loadOlder pages back to the first one.
  T3: Edits and deletions apply to the timeline and the chat list, whether they happen live or while the device is away.
  T4: A response that is older than live events does not undo them.
  T5: An open timeline of a large conversation subscribes to it, also after a reconnect.

scenarios:
  - name: live
    checks: [T1]
    devices: [laptop]
    steps:
      - start
      - post: {text: one}
      - send: {text: two}
      - flush
      - post: {user: $ann, text: from another device}
      - expect: {messages: [one, two, from another device], has_older: false, updates: {at_least: 1}}
      - unwatch
      - post: {text: while closed}
      - watch
      - synced

  - name: history
    checks: [T2]
    steps:
      - post: {text: a, count: 230}
      - start
      - expect: {has_older: true}
      - load_older
      - post: {text: a, from: 231, count: 2}
      - synced
      - read_all

  - name: edit-and-delete
    checks: [T3]
    devices: [laptop]
    steps:
      - post: {user: $ann, text: one, as: one}
      - post: {user: $ann, text: two, as: two}
      - post: {text: three, as: three}
      - start
      - edit: {seq: $one.seq, text: first}
      - delete: {seq: $two.seq}
      - server: {method: Messages.Edit, request: {conversation_id: $chat, seq: $three.seq, content: {text: {text: third}}}}
      - expect: {messages: [first, third], chats: [{last_text: third}]}
      - expect_server: {method: Messages.History, request: {conversation_id: $chat}, want: {events: {includes: {body: {revoked: true}}}}}
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $three.seq}}
      - expect: {messages: [first], chats: [{last_text: first}]}
      - synced

  - name: changes-while-away
    checks: [T3]
    steps:
      - post: {text: one, as: one}
      - post: {text: two, as: two}
      - post: {text: three, as: three}
      - start
      - close
      - server: {method: Messages.Edit, request: {conversation_id: $chat, seq: $one.seq, content: {text: {text: first}}}}
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $two.seq}}
      - server: {user: $ann, method: Messages.Delete, request: {conversation_id: $chat, seqs: [$three.seq]}}
      - start
      - expect: {messages: [first]}

  - name: edit-without-content
    checks: [T3]
    steps:
      - post: {text: one, as: one}
      - server: {method: Groups.Change, request: {conversation_id: $chat, history_hidden: true}}
      # Cat cannot read the message, so the live event omits its new text.
      - server: {user: $cat, method: Groups.Join, request: {conversation_id: $chat}}
      - start
      - server: {method: Messages.Edit, request: {conversation_id: $chat, seq: $one.seq, content: {text: {text: first}}}}
      - expect: {messages: [first]}
      - synced

  - name: delayed-history
    checks: [T4]
    plain_only: The device answers Messages.History itself, so no reply can be delayed.
    steps:
      - post: {text: one, as: one}
      - post: {text: two, as: two}
      - open
      - synced
      - fault: {method: Messages.History, action: hold_reply}
      - watch
      - await_faults
      - server: {method: Messages.Edit, request: {conversation_id: $chat, seq: $one.seq, content: {text: {text: first}}}}
      - server: {method: Messages.Revoke, request: {conversation_id: $chat, seq: $two.seq}}
      - post: {text: three}
      - wait: {seconds: 0.1} # Let the events overtake the reply.
      - repair
      - expect: {messages: [first, three]}
      - synced

  - name: delayed-sync
    checks: [T4]
    steps:
      - start
      - close
      - cut # The fault must not hit a late reply to the closed client.
      - post: {text: one, as: one}
      - fault: {method: Dialogs.Sync, action: hold_reply}
      - open
      - watch
      - await_faults
      - expect: {status: syncing}
      - server: {method: Messages.Edit, request: {conversation_id: $chat, seq: $one.seq, content: {text: {text: first}}}}
      - post: {text: two}
      - wait: {seconds: 0.1} # Let the events overtake the reply.
      - repair
      - synced
      - expect: {messages: [first, two], unread_count: 2}
      # Again without missed events, so that no gap makes the client sync a second time.
      - close
      - cut
      - server: {user: $ann, method: Dialogs.SetPinned, request: {conversation_id: $chat, place: 1}}
      - fault: {method: Dialogs.Sync, action: hold_reply}
      - open
      - await_faults
      - post: {text: three}
      - wait: {seconds: 0.1}
      - repair
      - synced

  - name: large-conversation
    checks: [T5]
    plain_only: An encrypted group is never large.
    steps:
      - group: {name: Crowd, members: 7, as: crowd} # The server's large_above is 6.
      - expect_server: {method: Dialogs.List, want: {dialogs: {includes: {info: {large: true}}}}}
      - open
      - synced
      - post: {chat: $crowd.chat, text: a#1}
      - watch: {chat: $crowd.chat}
      - synced
      - post: {chat: $crowd.chat, text: a#2}
      - synced
      - offline
      - post: {chat: $crowd.chat, text: a#3}
      - repair
      - synced
      - post: {chat: $crowd.chat, text: a#4}
      - send: {chat: $crowd.chat, text: mine}
      - expect: {chat: $crowd.chat, messages: [a#1, a#2, a#3, a#4, mine]}
      - expect_traffic: {subscribe: {at_least: 1}}

  - name: becomes-large
    checks: [T5]
    plain_only: An encrypted group is never large.
    steps:
      - group: {name: Crowd, members: 6, as: crowd}
      - start: {chat: $crowd.chat}
      - server: {user: $cat, method: Groups.Join, request: {conversation_id: $crowd.chat}}
      - post: {chat: $crowd.chat, text: one}
      - synced
      - cut # The automatic subscription ends with the connection.
      - post: {chat: $crowd.chat, text: two}
      - synced
      - post: {chat: $crowd.chat, text: three}
      - synced
