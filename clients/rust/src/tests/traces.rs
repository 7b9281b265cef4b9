//! The caller's OpenTelemetry context.

use opentelemetry::{
    Context,
    trace::{FutureExt, SpanContext, TraceContextExt, TraceFlags, TraceState},
};
use tracing::Instrument;
use tracing_opentelemetry::OpenTelemetrySpanExt;
use tracing_subscriber::layer::SubscriberExt;

use super::lab::{Peer, open_at, start};

fn incoming_request() -> Context {
    let span = SpanContext::new(0x11.into(), 0x22.into(), TraceFlags::SAMPLED, true, TraceState::NONE);
    Context::new().with_remote_span_context(span)
}

/// Answers an acquire and its release, which must both belong to the trace of `incoming_request`.
async fn expect_trace(peer: &mut Peer) {
    let want = [&0x11_u128.to_be_bytes()[..], &0x22_u64.to_be_bytes(), &[1]].concat();
    for op in ['A', 'R'] {
        assert_eq!(peer.answer(op, "k", op as u8).await.fields().trace.unwrap(), *want);
    }
}

#[tokio::test(start_paused = true)]
async fn requests_join_the_current_context_without_any_setup() {
    let (broker, _node, mut peer) = open_at(6).await;
    tokio::spawn(broker.hold(["k"]).run(async |_| ()).with_context(incoming_request()));
    expect_trace(&mut peer).await;

    start(broker.hold(["k"]));
    assert_eq!(peer.next('A', "k").await.fields().trace, None);
}

#[tokio::test(start_paused = true)]
async fn requests_join_the_current_span_of_tracing() {
    // The default tracer of the layer records nothing, and its spans have the IDs of their parents.
    let _subscriber =
        tracing::subscriber::set_default(tracing_subscriber::registry().with(tracing_opentelemetry::layer()));
    let (broker, _node, mut peer) = open_at(6).await;
    let span = tracing::info_span!("import");
    span.set_parent(incoming_request()).unwrap();
    tokio::spawn(broker.hold(["k"]).run(async |_| ()).instrument(span));
    expect_trace(&mut peer).await;
}
