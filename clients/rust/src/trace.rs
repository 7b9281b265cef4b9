//! The trace context of the caller.

use crate::wire::extension::Trace;

/// Returns the span of the current OpenTelemetry context. `tracing-opentelemetry` sets that context
/// whenever a span of `tracing` is entered.
#[cfg(any(feature = "opentelemetry", test))]
pub(crate) fn current() -> Option<Trace> {
    use opentelemetry::{Context, trace::TraceContextExt};

    Context::map_current(|context| {
        let span = context.span();
        let parent = Some(span.span_context()).filter(|parent| parent.is_valid())?;
        let mut trace = [0; 25];
        trace[..16].copy_from_slice(&parent.trace_id().to_bytes());
        trace[16..24].copy_from_slice(&parent.span_id().to_bytes());
        trace[24] = parent.trace_flags().to_u8();
        Some(Trace::new(trace).with_state(&parent.trace_state().header()))
    })
}

#[cfg(not(any(feature = "opentelemetry", test)))]
pub(crate) fn current() -> Option<Trace> {
    None
}
