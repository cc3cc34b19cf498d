package org.flotilladb.base;

import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;

/** The JIT compilers of this process. */
public final class JitCompilers {
    private JitCompilers() {}

    /** How long they have worked; 0 if the JVM does not report it. */
    public static long totalMs() {
        CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
        return compiler != null && compiler.isCompilationTimeMonitoringSupported()
                ? compiler.getTotalCompilationTime()
                : 0;
    }
}
