"""The state of a held lease, and its renewal in the background. Programs see it only through Lease and Job."""

from __future__ import annotations

import threading
from typing import NoReturn

from ._endpoint import Response
from ._errors import ClosedError, LeaseLostError, WitanError
from ._grant import LOST_AFTER, RENEW_AFTER, RENEWAL_TIMEOUT, Grant, renew
from ._scope import Scope, backoff, deadline_after, now
from ._session import Session


class Lost(threading.Event):
    """An event that sets itself at a deadline. It reads the clock, so it is right at once after a pause.

    Its flag is a Scope, because close sets it from a signal handler, which may have interrupted a call of wait.
    """

    def __init__(self, session: Session, deadline: float) -> None:
        super().__init__()
        self._session = session
        self.deadline = deadline
        self.scope = Scope()

    def set(self) -> None:
        self.scope.cancel()

    def is_set(self) -> bool:
        if self._session.forked:
            return True
        if now() >= self.deadline:
            self.set()
        return self.scope.cancelled

    def wait(self, timeout: float | None = None) -> bool:
        end = deadline_after(timeout)
        while not self.is_set():
            if now() >= end:
                return False
            self.scope.wait(min(end, self.deadline) - now())
        return True

    def extend(self, deadline: float) -> None:
        if not self.is_set():
            self.deadline = deadline


class Keeper:
    """Renews a lease until it ends. Until deliver is called, ending it does not use up an attempt of a job."""

    def __init__(self, session: Session, grant: Grant) -> None:
        self.session = session
        self.grant = grant
        self.lost = Lost(session, grant.sent + LOST_AFTER * grant.ttl)
        self._ending = threading.Lock()  # whoever ends the lease takes it for good
        self._is_delivered = False
        self._in_use = False  # by a with block or a handler
        self._scope = Scope()
        session.hold(self._close, self._keep_alive, self._scope)

    def deliver(self) -> None:
        """Notes that the program receives the lease."""
        self._is_delivered = True

    def begin_use(self) -> bool:
        """Notes that code is about to rely on the lease, and reports whether it is still held."""
        self._in_use = True
        return not self.lost.is_set()

    def release(self) -> None:
        self.session.check_process()
        was_lost = self.lost.is_set()
        if not self.end():
            return
        response = self.session.release(self.grant.release_request())
        was_revoked = response is not None and response.status == 404 and not response.repeated
        if was_lost or was_revoked:
            raise self.lost_error()

    def refuse_use(self) -> NoReturn:
        """In other libraries, entering a lock object again acquires it again."""
        self.session.check_process()
        self.abandon()
        key = self.grant.fields["key"]
        raise LeaseLostError(f"the lease {key} has ended; ask the client for a new one for each with block")

    def abandon(self) -> bool:
        """Releases without raising, and reports whether this call has ended the lease."""
        if not self.end():
            return False
        if self._is_delivered:
            self.session.release(self.grant.release_request())
        else:
            self.grant.hand_back(self.session)
        return True

    def _close(self) -> None:
        was_in_use = self._in_use and not self.lost.is_set()
        if self.abandon() and was_in_use:
            message = f"the client was closed while the lease {self.grant.fields['key']} was in use"
            self.session.report_during_close(LeaseLostError(message))

    def has_ended(self) -> bool:
        return self._ending.locked()

    def end(self) -> bool:
        """Stops the renewals, and reports whether this is the first call."""
        if not self._ending.acquire(blocking=False):
            return False
        self.lost.set()
        self._scope.cancel()
        self.session.forget(self._close, self._scope)
        return True

    def lost_error(self, response: Response | None = None) -> LeaseLostError:
        return LeaseLostError(f"the lease {self.grant.fields['key']} was lost", response.status if response else 0)

    def _keep_alive(self) -> None:
        grant = self.grant
        pause = grant.sent + RENEW_AFTER * grant.ttl - now()
        failures = 0
        while True:
            self._scope.sleep(pause)
            if self.lost.is_set():
                break
            sent = now()
            try:
                if not renew(self.session, grant, self._scope, self.lost.deadline):
                    break
            except WitanError as error:
                if isinstance(error, ClosedError) or self._scope.cancelled:
                    return
                self.session.report(error)
                pause = min(backoff(failures), RENEWAL_TIMEOUT * grant.ttl / 2)
                failures += 1
                continue
            self.lost.extend(sent + LOST_AFTER * grant.ttl)
            pause = sent + RENEW_AFTER * grant.ttl - now()
            failures = 0
        self._scope.check()
        self.lost.set()
        self._scope.cancel()
        self.session.report(self.lost_error())
