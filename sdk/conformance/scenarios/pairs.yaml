chats: encrypted

requirements:
  X1: Any two SDKs exchange encrypted texts and files, and keep their keys and history when they are killed.
  X2: They also agree on edits, reactions, safety numbers and secret chats.

scenarios:
  - name: exchange
    checks: [X1, X2]
    pairs: true
    steps:
      - open
      - watch
      - watch: {on: bob}
      - send: {text: before}
      - expect: {on: bob, messages: [before]}
      - kill: {on: bob}
      - send: {text: while away}
      - send_file: {bytes: 70000} # More than one of age's chunks.
      - expect: {messages: [before, while away, ""], outbox: []}
      - kill
      - open: {on: bob}
      - watch: {on: bob}
      - expect: {on: bob, messages: [before, while away, ""]}
      - download: {on: bob, bytes: 70000}
      - send: {on: bob, text: answer}
      - open
      - watch
      - expect: {messages: [before, while away, "", answer]}
      - send: {text: after}
      - expect: {on: bob, messages: [before, while away, "", answer, after], as: seen}
      - edit: {seq: $seen.seqs.after, text: edited}
      - react: {seq: $seen.seqs.answer, emoji: [👍]}
      - expect: {on: bob, messages: {includes: edited}, reactions: {answer: [{emoji: 👍, count: 1}]}}
      - engine: {method: Safety, request: {user_id: $bob}, as: safety}
      - engine: {on: bob, method: Safety, request: {user_id: $ann}, want: {number: $safety.number}}
      - server: {method: Directs.Open, request: {user_id: $ann}} # A stranger's invitation would need a message request.
      - server: {user: $ann, method: Directs.Open, request: {user_id: $bob}}
      - engine: {method: StartSecretChat, request: {user_id: $bob}, as: secret}
      - send: {chat: $secret.conversation_id, text: secret}
      - expect: {on: bob, local_chats: [{last_text: secret}]}
