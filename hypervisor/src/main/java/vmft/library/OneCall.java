package vmft.library;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicReference;
import vmft.api.Memory;

/**
 * Lets one call at a time into a machine. Generated code uses the guest's memory without checks, so
 * a second call, from a device or another thread, could crash the JVM. As a proxy, this cannot miss
 * a method.
 */
final class OneCall implements InvocationHandler {
  private final Object target;

  /** The thread that is in a call, or null. A machine shares it with its memory. */
  private final AtomicReference<Thread> caller;

  private OneCall(Object target, AtomicReference<Thread> caller) {
    this.target = target;
    this.caller = caller;
  }

  static <T> T into(Class<T> type, T machine) {
    return new OneCall(machine, new AtomicReference<>()).as(type);
  }

  private <T> T as(Class<T> type) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.getDeclaringClass() == Object.class) {
      return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(target);
    }
    Thread other = caller.compareAndExchange(null, Thread.currentThread());
    if (other != null) {
      throw new IllegalStateException(method.getName() + ": " + refusal(other));
    }
    try {
      Object result = method.invoke(target, arguments);
      return result instanceof Memory ? new OneCall(result, caller).as(Memory.class) : result;
    } catch (InvocationTargetException e) {
      throw e.getCause();
    } finally {
      caller.set(null);
    }
  }

  private static String refusal(Thread other) {
    return other.equals(Thread.currentThread())
        ? "the machine is running; a device must not call its machine"
        : "the machine is running on thread '%s'; wait for that call, or interrupt it"
            .formatted(other.getName());
  }
}
