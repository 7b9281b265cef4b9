"""A Django project in one file, with ATOMIC_REQUESTS on PostgreSQL."""

import asyncio
import os

import provider
from asgiref.sync import sync_to_async
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection, models, transaction
from django.http import JsonResponse
from django.urls import path

from ticketing_locks import Held, Locks, Unavailable, fence

database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "test"}
settings.configure(
    DATABASES={"default": {**database, "HOST": os.environ["DATABASE_HOST"], "ATOMIC_REQUESTS": True}},
    ROOT_URLCONF=__name__,
    ALLOWED_HOSTS=["127.0.0.1"],
    LOGGING_CONFIG=None,  # errors go to standard error
)
application = get_wsgi_application()


class Account(models.Model):
    balance = models.IntegerField()

    class Meta:
        app_label, db_table = "bank", "accounts"


LOCK_WAIT = float(os.environ.get("LOCK_WAIT", "2"))  # seconds
locks = Locks()
guard = fence.PostgreSQL()


@transaction.non_atomic_requests
def deposit(request, account_id):
    try:
        with locks.hold(f"account-{account_id}", wait=LOCK_WAIT) as lock:
            amount = provider.call(account_id)
            with transaction.atomic():
                guard.check(connection, lock)  # first, then read
                account = Account.objects.get(pk=account_id)
                account.balance += amount
                account.save()
    except (Held, Unavailable):
        return JsonResponse({"detail": "try again later"}, status=503)
    return JsonResponse({"balance": account.balance})


def deposit_in_request(request, account_id):
    """The request's transaction commits after the block."""
    with locks.hold(f"account-{account_id}", wait=LOCK_WAIT) as lock:
        guard.check(connection, lock)
        account, _ = Account.objects.get_or_create(pk=account_id, defaults={"balance": 0})
        account.balance += provider.call(account_id)
        account.save()
    return JsonResponse({"balance": account.balance})


def deposit_without_fence(request, account_id):
    with locks.hold(f"account-{account_id}", wait=LOCK_WAIT):
        account = Account.objects.get(pk=account_id)
        account.balance += 1
        account.save()
    provider.call("rendering")
    return JsonResponse({"balance": account.balance})


@transaction.non_atomic_requests
async def cancel_view(request, subject):
    """Cancel a view while its thread works, as Django does when the browser disconnects."""

    async def view():
        async with locks.hold(subject):
            await sync_to_async(provider.call)(subject)

    task = asyncio.create_task(view())
    while not (provider.DIRECTORY / f"hanging-{subject}").exists():  # noqa: ASYNC110 - a thread ends the wait
        await asyncio.sleep(0.02)
    task.cancel()
    await asyncio.wait([task])
    provider.record("cancelled", subject)
    return JsonResponse({})


@transaction.non_atomic_requests
def follow(request, subject):
    with locks.hold(subject, wait=LOCK_WAIT):
        provider.record("held", subject)
    return JsonResponse({})


urlpatterns = [
    path("deposit-without-fence/<int:account_id>", deposit_without_fence),
    path("cancel/<subject>", cancel_view),
    path("follow/<subject>", follow),
    path("deposit/<int:account_id>", deposit),
    path("deposit-in-request/<int:account_id>", deposit_in_request),
]
