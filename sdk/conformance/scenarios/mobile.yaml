requirements:
  P1: reconnect replaces the socket at once. After a network change, a message is then delivered within 2 s.
  P2: A request that is followed by 10 s without incoming data replaces the socket. The message is delivered within 12 s.
  P3: After setForeground(true), new messages show within 2 s, even if the socket died while the process was suspended.
  P4: setForeground(false) tells the server, sends the outbox and read markers for up to 5 s, saves the cache, and disconnects.
  P5: In the background, the client causes no traffic of its own. It connects briefly if the app sends or calls.
  P6: With stayConnected, the client keeps receiving in the background.
  P7: In the foreground, Push.SetForeground is repeated within a minute, together with a pong. Without setForeground, it is never sent.
  P8: With 200 chats, a first start or a return to 1,000 new messages takes at most 30 KB. A return to nothing new takes at most 6 KB.
  P9: The client works at 50 kbit/s with a 500 ms round trip, and does not mistake that for a stall.
  P10: With userId, open returns that user's stored data without waiting for a token. Another user's token never sends from that data.
  P11: A connection needs one Dialogs.Sync. A message in a known chat needs none.
  P12: After connecting, a new message is sent before the sync, so that a backlog on a slow link does not delay it.
  P13: A stalled upload also replaces the socket, and resumes within about 12 s.

scenarios:
  - name: heartbeat
    checks: [P7]
    timed: true
    steps:
      - start
      - settle
      - expect_traffic: {Push.SetForeground: 0}
      - set_foreground: {foreground: true}
      - expect_traffic: {Push.SetForeground: {at_least: 1}}
      - measure: {name: time to the next heartbeat}
      - expect_heartbeat

  - name: silent-in-background
    checks: [P5]
    timed: true
    steps:
      - short_tokens: {seconds: 15}
      - start: {token_url: $token_url}
      - set_foreground: {foreground: true}
      - set_foreground: {foreground: false}
      - wait: {seconds: 5} # The longest flush.
      - expect: {status: connecting}
      - settle
      - measure: {name: background}
      - post: {text: one}
      - reconnect
      - wait: {seconds: 20} # The token expires, and a ping would be due.
      - expect_bytes: {at_most: 0}
      - set_foreground: {foreground: true}
      - expect: {status: online, messages: [one]}

  - name: network-change
    checks: [P1, P2, P3]
    phone: true
    timed: true
    steps:
      - start: {default_backoff: true}
      - set_foreground: {foreground: true}
      - settle
      - blackhole
      - measure: {name: delivery with reconnect}
      - send: {text: one}
      - reconnect
      - expect_history: {messages: [one]}
      - expect_time: {seconds: 2}
      - synced
      - settle
      - blackhole
      - measure: {name: delivery without reconnect}
      - send: {text: two}
      - expect_history: {messages: [one, two]}
      - expect_time: {seconds: 12}
      - synced
      - set_foreground: {foreground: false}
      - expect: {status: connecting}
      - post: {text: three}
      - measure: {name: return from the background}
      - set_foreground: {foreground: true}
      - expect: {messages: [one, two, three]}
      - expect_time: {seconds: 2}
      - settle
      - suspend
      - blackhole
      - post: {text: four}
      - wait: {seconds: 3}
      - resume
      - measure: {name: return from suspension}
      - set_foreground: {foreground: true}
      - expect: {messages: [one, two, three, four]}
      - expect_time: {seconds: 2}

  - name: upload-network-change
    checks: [P13]
    timed: true
    steps:
      - start: {default_backoff: true}
      - settle
      - link: {seconds: 0.05, kbps: 400}
      - send_file: {bytes: 100000}
      - send: {text: after}
      - expect_traffic: {uploaded_bytes: {at_least: 1}}
      - blackhole
      - link: {seconds: 0.05}
      - measure: {name: upload without reconnect}
      - expect_history: {messages: ["", after]}
      - expect_time: {seconds: 15} # Includes the rest of the upload, and both messages.
      - expect_traffic: {upload_urls: 1}

  - name: reply-with-backlog
    checks: [P12]
    timed: true
    steps:
      - group: {name: Work, as: work}
      - start
      - set_foreground: {foreground: false}
      - expect: {status: connecting}
      - post: {chat: $work.chat, bytes: 3000, count: 20} # Syncing these takes twice as long as a flush.
      - post: {text: question}
      - link: {seconds: 0.15, kbps: 50}
      - send: {text: reply}
      - expect_history: {messages: [question, reply]}
      - expect: {status: connecting, outbox: []}
      - link: {seconds: 0}
      - set_foreground: {foreground: true}
      - expect: {status: online, messages: [question, reply]}

  - name: traffic
    checks: [P8]
    phone: true
    timed: true
    steps:
      - measure: {name: first start}
      - start: {default_backoff: true}
      - expect_bytes: {at_most: 30000}
      - expect: {chats: {length: 200, includes: {title: Bruno Becker}}}
      - close
      - measure: {name: restart}
      - start: {default_backoff: true}
      - expect_bytes: {at_most: 6000}
      - expect: {chats: {length: 200, includes: {title: Bruno Becker}}}
      - blackhole
      - measure: {name: idle reconnect}
      - reconnect
      - synced
      - expect_bytes: {at_least: 1, at_most: 6000}
      - blackhole
      - post_to_groups: {count: 1000, groups: 5}
      - measure: {name: reconnect with 1000 new messages}
      - reconnect
      - synced
      - expect_bytes: {at_most: 30000}

  - name: slow-link
    checks: [P9]
    phone: true
    timed: true
    steps:
      - link: {seconds: 0.5, kbps: 50}
      - open: {default_backoff: true}
      - measure: {name: first start on a slow link}
      - expect: {status: online, chats: {length: 200}}
      - expect_time: {seconds: 10}
      - expect_bytes: {at_most: 30000} # Nothing was fetched twice.
      - send: {text: one}
      - expect_history: {messages: [one]}

  - name: flush
    checks: [P4, P5]
    timed: true
    steps:
      - group: {name: Work, as: work}
      - post: {text: one}
      - start
      - link: {seconds: 0.15}
      - mark_read
      - send: {chat: $work.chat, text: a, count: 3}
      - set_foreground: {foreground: false}
      - expect: {status: connecting, outbox: []}
      - expect_traffic: {Push.SetForeground: {at_least: 1}}
      - expect_server: {user: $ann, method: Dialogs.List, want: {dialogs: [{state: {unread: 0}}, {state: {unread: 0}}]}}
      - stored: {text: one, want: {count: {at_least: 1}}}
      - send: {text: reply}
      - expect_history: {messages: [one, reply]}
      - expect: {status: connecting, outbox: []}
      - create_group: {name: Mine}
      - expect: {status: connecting}
      - set_foreground: {foreground: true}
      - synced
      - fault: {method: Messages.Send, action: reject, code: overloaded, always: true}
      - send: {text: stuck}
      - measure: {name: flush that cannot finish}
      - set_foreground: {foreground: false}
      - expect: {status: connecting, outbox: [{status: pending}]}
      - expect_time: {seconds: 6}

  - name: stay-connected
    checks: [P3, P6]
    timed: true
    steps:
      - link: {seconds: 0.15}
      - start: {stay_connected: true, default_backoff: true}
      - set_foreground: {foreground: false}
      - expect_traffic: {Push.SetForeground: {at_least: 1}}
      - settle
      - post: {text: one}
      - expect: {status: online, messages: [one]}
      - blackhole
      - post: {text: two}
      - measure: {name: return with a dead socket}
      - set_foreground: {foreground: true}
      - expect: {messages: [one, two]}
      - expect_time: {seconds: 2}

  - name: expected-user
    checks: [P10]
    timed: true
    steps:
      - post: {text: one}
      - start: {token_url: $token_url, user_id: $ann}
      - close
      - fault: {method: token, action: hold_reply, always: true}
      - measure: {name: open without a token}
      - open: {token_url: $token_url, user_id: $ann}
      - expect: {user_id: $ann, chats: [{last_text: one}]}
      - expect_time: {seconds: 1, slack: 1.9} # Without userId, open waits for 3 s.
      - send: {text: two}
      - await_faults
      - close
      - repair
      - open: {token_url: $bob_token_url, user_id: $ann}
      - settle
      - close
      - expect_traffic: {Messages.Send: 0}
      - start: {token_url: $token_url, user_id: $ann}
      - expect: {messages: [one, two]}

  - name: one-sync
    checks: [P11]
    timed: true
    steps:
      - start
      - post: {text: one}
      - synced
      - settle
      - expect_traffic: {Dialogs.Sync: 1}
      - reconnect
      - expect_traffic: {Dialogs.Sync: 2}
      - synced
      - post: {text: two}
      - synced
      - settle
      - expect_traffic: {connect: 2, Dialogs.Sync: 2}
