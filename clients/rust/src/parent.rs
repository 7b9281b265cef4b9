//! The locks of the `ticketing run` commands around this process.

use std::{
    env,
    sync::{Arc, LazyLock},
    time::Duration,
};

use tokio::time::sleep;

use crate::{Error, ErrorKind, Holders, TicketBroker, Token, limit::Limit};

/// How long a hold waits before it asks whether a parent holds the key. So a free key costs no further request.
const CHECK_AFTER: Duration = Duration::from_secs(1);

pub(crate) static TOKENS: LazyLock<Vec<Token>> = LazyLock::new(|| {
    env::var("TICKETING_HOLDING").unwrap_or_default().split(',').filter_map(|token| token.parse().ok()).collect()
});

/// Awaits an acquire with this many slots, but fails with `Nested` if the parents leave no room for it.
pub(crate) async fn unless_nested<T>(
    broker: &TicketBroker,
    key: &Arc<str>,
    slots: u32,
    limit: Limit,
    acquire: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    if TOKENS.is_empty() {
        return acquire.await;
    }
    let is_blocked = async || broker.holders(key.clone(), 0).await.map(|holders| parents_fill(&holders, slots));
    let check = async {
        loop {
            sleep(CHECK_AFTER).await;
            match is_blocked().await {
                Err(err) if err.is(ErrorKind::Timeout) || err.is(ErrorKind::Busy) => {}
                result => return result.unwrap_or(false),
            }
        }
    };
    let nested = || {
        let why =
            "the \"ticketing run\" that started this process holds it; remove one of the two locks, or use another key";
        Err(Error::new(ErrorKind::Nested, why).during("hold", key, None, Duration::ZERO))
    };
    let result = tokio::select! {
        result = acquire => result,
        true = check => return nested(),
    };

    // After `Held`, the caller would leave its job to the process that waits for it.
    let is_held = result.as_ref().is_err_and(|err| err.is(ErrorKind::Held));
    let is_nested = is_held && matches!(limit.within_grace(is_blocked()).await, Some(Ok(true)));
    if is_nested { nested() } else { result }
}

fn parents_fill(holders: &Holders, slots: u32) -> bool {
    let parents = || holders.oldest.iter().filter(|holder| TOKENS.contains(&holder.token));
    let slots = parents().map(|parent| parent.slots).fold(slots, u32::min);
    parents().count() >= slots as usize
}
