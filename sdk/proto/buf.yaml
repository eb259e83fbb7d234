version: v2
breaking:
  use:
    - FILE
  except:
    # The Go module's path changes when the project gets a public address. The path of version 1.0 was not installable.
    - FILE_SAME_GO_PACKAGE
  ignore_only:
    # BotDraftChanged was removed. See CHANGELOG.md.
    FILE_NO_DELETE:
      - kith/api/v1/botdrafts.proto
    ENUM_VALUE_NO_DELETE:
      - kith/api/v1/event_type.proto
lint:
  use:
    - STANDARD
  except:
    # Service names are on the wire: "Messages.Send".
    - SERVICE_SUFFIX
    # Enum value names are on the wire in JSON.
    - ENUM_VALUE_PREFIX
    # Message names are not on the wire. They match the server and the API reference, which prefer
    # CreateGroupRequest to GroupsCreateRequest.
    - RPC_REQUEST_STANDARD_NAME
    - RPC_RESPONSE_STANDARD_NAME
  ignore_only:
    # These files have enums whose zero value has a meaning. Its name is on the wire in JSON.
    ENUM_ZERO_VALUE_SUFFIX:
      - kith/api/v1/ages.proto
      - kith/api/v1/botupdates.proto
      - kith/api/v1/calls.proto
      - kith/api/v1/files.proto
    # These files have methods that share a response type, as they do on the server.
    RPC_REQUEST_RESPONSE_UNIQUE:
      - kith/api/v1/assistants.proto
      - kith/api/v1/imports.proto
      - kith/api/v1/payments.proto
      - kith/api/v1/posts.proto
      - kith/api/v1/sanctions.proto
      - kith/api/v1/search.proto
      - kith/api/v1/threads.proto
