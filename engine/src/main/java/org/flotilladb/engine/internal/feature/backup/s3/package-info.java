/** Keeps backups in a bucket of Amazon S3, or of a server with its protocol. It needs only the JDK. */
@NullMarked
package org.flotilladb.engine.internal.feature.backup.s3;

import org.jspecify.annotations.NullMarked;
