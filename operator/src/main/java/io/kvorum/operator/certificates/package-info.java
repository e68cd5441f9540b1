/// The members' certificates: [CertificateObserver] observes, [CertificateRules] plans and
/// [CertificateSteps] acts.
@NullMarked
package io.kvorum.operator.certificates;

import org.jspecify.annotations.NullMarked;
