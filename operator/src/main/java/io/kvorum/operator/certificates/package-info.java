/// The members' certificates: [CertificateObserver] observes, [TlsRotationRules] plans and
/// [CertificateSteps] acts.
@NullMarked
package io.kvorum.operator.certificates;

import org.jspecify.annotations.NullMarked;
