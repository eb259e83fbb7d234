"""Schemathesis hooks that put existing ids into most requests.

With random ids, nearly every request would end in "not found" before its other fields are read.
"""

import os
import random
import uuid

import requests
import schemathesis

AS_USER = {"Authorization": "Bearer " + os.environ["USER_TOKEN"]}
AS_BACKEND = {"Authorization": "Bearer " + os.environ["SERVER_KEY"]}
REPLACED_SHARE = 0.85

schemathesis.serializer.alias("application/offset+octet-stream", "application/octet-stream")

rng = random.Random(os.environ.get("SEED", "1"))


def call(method, **body):
    response = requests.post(f"{os.environ['API_URL']}/v1/{method}", json=body, headers=AS_USER, timeout=60)
    assert response.ok, response.text
    return response.json()


def create(method, **body):
    """Creates a conversation that the user owns, with a few messages, and returns its id."""
    created = call(method, request_id=uuid.uuid4().hex, **body)["conversation_id"]
    for _ in range(8):
        call("Messages.Send", conversation_id=created, content={"text": {"text": "Hello"}})
    return created


for consent in call("Consents.List")["consents"]:
    call("Consents.Give", purpose=consent["purpose"], version=consent["version"])
joined = [dialog["conversation_id"] for dialog in call("Dialogs.List")["dialogs"]]
owned = [create("Groups.Create", name="Group"), create("Tribes.Create", name="Tribe")]

VALID_VALUES = {
    "conversation_id": lambda: rng.choice(rng.choice([joined, owned])),
    "user_id": lambda: rng.choice(["ann", "bob"]),
    "user_ids": lambda: ["bob"],
    "seq": lambda: rng.randint(1, 10),
    "request_id": lambda: uuid.uuid4().hex,
    "cursor": lambda: "",
}


@schemathesis.hook
def before_call(context, case, kwargs):
    case.headers.update(rng.choice([AS_USER, AS_USER, AS_USER, AS_BACKEND]))
    if rng.random() > REPLACED_SHARE:
        return
    case.headers.pop("Kith-User", None)
    if isinstance(case.body, dict):
        case.body = {name: VALID_VALUES[name]() if name in VALID_VALUES else value for name, value in case.body.items()}


@schemathesis.hook
def after_call(context, case, response):
    if response.status_code == 200:
        with open(os.environ["SUCCESS_LOG"], "a") as log:
            print(case.path, file=log)
